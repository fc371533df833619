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
	// Inherited is true if the header with which the item runs is not the client's, but an earlier item's Tag.
	Inherited bool
	// Number is the item's position, from 0.
	Number int
	// Last is true for the last item of the multi-search.
	Last bool

	// vacated has the Tag of each item up to this one that has called [Turn.PassVacated], and whose place no later
	// item has taken. It must not change once the turn is passed.
	vacated []string
	// triedPlace is true if an earlier item had left a place that this item could take.
	triedPlace bool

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
		t.once.Do(t.passAfterTick)
	}
}

func (t *Turn) passAfterTick() { time.AfterFunc(Tick, func() { close(t.passed) }) }

// PassVacated is like [Turn.Pass], for an item that was throttled. If the item has not passed its turn before, it has
// ended while the later items are still being started. One of them can then take its place, and inherit its Tag.
func (t *Turn) PassVacated() {
	t.once.Do(func() {
		if t.Tag != "" {
			t.vacated = append(t.vacated, t.Tag)
		}
		t.passAfterTick()
	})
}

// WaitForPlace is like [Turn.Wait], but also takes over the places that earlier items have vacated. If there is one
// and takes returns true, the item takes the oldest, and the result is the Tag that was left there. Otherwise the
// result is "". The argument isNext is true if the previous item has found no vacated place.
//
// An item may call WaitForPlace once, before it passes its turn.
func (t *Turn) WaitForPlace(takes func(isNext bool) bool) (tag string) {
	t.Wait()
	if t.previous == nil || len(t.previous.vacated) == 0 {
		return ""
	}
	t.vacated = t.previous.vacated
	t.triedPlace = true
	if takes(!t.previous.triedPlace) {
		tag, t.vacated = t.vacated[0], t.vacated[1:]
	}
	return tag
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
