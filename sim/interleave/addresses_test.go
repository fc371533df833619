package interleave_test

import (
	"context"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/interleave"
)

// broadcast sends to eleven subscribers, of which one listens. A map of up to eight is not hashed.
func broadcast[K comparable](keyOf func(chan int) K) func(testing.TB) {
	return func(testing.TB) {
		mine := make(chan int, 1)
		subscribers := map[K]chan int{keyOf(mine): mine}
		for range 10 {
			ch := make(chan int, 1)
			subscribers[keyOf(ch)] = ch
		}
		together(func() { <-mine }, func() {
			for _, ch := range subscribers { // the map
				ch <- 1
			}
		})
	}
}

func TestKeysThatAreAddressesFallBackToSampling(t *testing.T) {
	type subscription struct {
		topic string
		ch    [1]chan int
	}
	for name, c := range map[string]struct {
		line string
		body func(testing.TB)
	}{
		"channels":   {"the map", broadcast(func(ch chan int) chan int { return ch })},
		"pointers":   {"the map", broadcast(func(ch chan int) *chan int { return &ch })},
		"interfaces": {"the map", broadcast(func(ch chan int) any { return ch })},
		"structs":    {"the map", broadcast(func(ch chan int) subscription { return subscription{"topic", [1]chan int{ch}} })},
		"sync.Map": {"the sync.Map", func(t testing.TB) {
			var conns sync.Map
			first, second := new(atomic.Int32), new(atomic.Int32)
			conns.Store(first, true)
			together(func() { conns.Store(second, true) }, func() {
				for conn := range conns.Range { // the sync.Map
					conn.(*atomic.Int32).Add(1)
				}
			})
			assert.EqualValues(t, 1, first.Load())
		}},
	} {
		t.Run(name, func(t *testing.T) {
			o := explore(t, interleave.Options{Schedules: 200}, c.body)
			require.Regexp(t, `^no failure found .* not exhausted, and fell back to sampling, .* at `+lineWith(t, c.line), o.log, o.failure)
		})
	}
}

func TestSamplingStillFindsFailures(t *testing.T) {
	o := explore(t, defaults, func(t testing.TB) {
		broadcast(func(ch chan int) chan int { return ch })(t)
		buggy(t)
	})
	o.requireFailure("failed assertion")
}

func TestOtherMapsDoNotFallBackToSampling(t *testing.T) {
	o := explore(t, interleave.Options{Schedules: 100}, func(t testing.TB) {
		named, few := map[string]*int{}, map[*int]bool{new(int): true, new(int): true}
		parent, cancel := context.WithCancel(t.Context())
		for _, name := range "abcdefghijk" {
			named[string(name)] = nil
			_, stop := context.WithCancel(parent)
			defer stop()
		}
		cancel() // It ranges over a map of its children, but sorts them.
		for range named {
		}
		for range few {
		}
		correct(t)
	})
	require.Contains(t, o.log, "no failure found", o.failure)
	require.NotContains(t, o.log, "addresses")
}
