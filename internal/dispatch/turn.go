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
	// Tag is the workload group header of this item of the multi-search, or "". A later item inherits the header
	// if it has waited because of max_concurrent_searches, and starts when this item ends. A header that the
	// client sent takes precedence. The coordinator sets Tag before the search returns, but only if the switch
	// MultiSearchTag enables that inheritance.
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

// Wait blocks until the previous item of the multi-search has called [Turn.Pass], and one [Tick] has gone by. For
// the first item, it returns at once.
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

// WithTurn returns a context that carries t, for running one item of a multi-search. [TurnOf] reads it.
func WithTurn(ctx context.Context, t *Turn) context.Context {
	return context.WithValue(ctx, turnKey{}, t)
}

// TurnOf returns the turn of a search, or nil.
func TurnOf(ctx context.Context) *Turn {
	t, _ := ctx.Value(turnKey{}).(*Turn)
	return t
}
