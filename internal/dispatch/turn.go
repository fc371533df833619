package dispatch

import (
	"context"
	"sync"
	"time"
)

// Turn orders the admissions of a multi-search's items. OpenSearch starts them from one thread,
// so each item runs until it first waits for something before the next one begins. The methods
// of a nil Turn, which a search outside a multi-search has, do nothing.
type Turn struct {
	// Tag is the group header that the item passes on to the item that its end starts, or "".
	// The coordinator sets it before the search returns.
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
