package dispatch

import (
	"context"
	"sync"
	"time"
)

// Turn makes the items of a multi-search reach the throttle in request order. OpenSearch starts the items from one
// thread, so each item runs until it first has to wait, and only then does the next item begin. A search outside a
// multi-search has a nil Turn, whose methods do nothing.
type Turn struct {
	// Tag is the item's workload group header, or "". If a later item waits because of max_concurrent_searches,
	// and starts when this item ends, it inherits the header. The coordinator sets Tag before the search returns,
	// but only if the switch MultiSearchTag enables that inheritance.
	Tag string
	// Number is the item's position, from 0.
	Number int

	previous *Turn
	passed   chan struct{}
	once     sync.Once
}

// NewTurn returns the turn after previous, which is nil for the first item.
func NewTurn(previous *Turn) *Turn {
	t := &Turn{previous: previous, passed: make(chan struct{})}
	if previous != nil {
		t.Number = previous.Number + 1
	}
	return t
}

// Wait waits until the previous item has passed its turn.
func (t *Turn) Wait() {
	if t != nil && t.previous != nil {
		<-t.previous.passed
	}
}

// Pass lets the next item begin after a [Tick]. It may be called more than once.
func (t *Turn) Pass() {
	if t != nil {
		t.once.Do(func() { time.AfterFunc(Tick, func() { close(t.passed) }) })
	}
}

type turnKey struct{}

// WithTurn returns the context for the search of an item.
func WithTurn(ctx context.Context, t *Turn) context.Context {
	return context.WithValue(ctx, turnKey{}, t)
}

// TurnOf returns the turn of a search, or nil.
func TurnOf(ctx context.Context) *Turn {
	t, _ := ctx.Value(turnKey{}).(*Turn)
	return t
}
