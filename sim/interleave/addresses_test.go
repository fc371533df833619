package interleave_test

import (
	"context"
	"crypto/rand"
	"strings"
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

// Whether the search falls back to sampling depends on the addresses that these bodies get.
func TestKeysThatAreAddressesPassAndAreNamed(t *testing.T) {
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
			require.Regexp(t, `(?s)^no failure found .* a map with pointer, channel or interface keys at `+lineWith(t, c.line), o.log, o.failure)
		})
	}
}

func manyPointers() map[*int]bool {
	pointers := map[*int]bool{}
	for range 10 {
		pointers[new(int)] = true
	}
	return pointers
}

func rangeOverPointers() {
	for range manyPointers() {
	}
}

// unrepeatable stands in for the order of addresses, which a test cannot choose. Its first steps differ
// from those of each of the six runs before.
func unrepeatable(runs int) {
	var n atomic.Int32
	for range runs % 7 {
		n.Add(1)
	}
}

func TestABodyThatDoesNotRepeatFallsBackToSampling(t *testing.T) {
	for name, rangeOver := range map[string]func(testing.TB){
		"in explored code": func(testing.TB) { rangeOverPointers() },
		"in a library":     func(t testing.TB) { assert.NotContains(t, manyPointers(), 1) },
	} {
		t.Run(name, func(t *testing.T) {
			const lateRun = 100
			runs, late := 0, correct
			body := func(t testing.TB) {
				runs++
				rangeOver(t)
				unrepeatable(runs)
				if runs < lateRun {
					correct(t)
				} else {
					late(t)
				}
			}
			o := explore(t, interleave.Options{Schedules: 200}, body)
			require.Contains(t, o.log, "fell back to sampling", o.failure)

			// The same body now has a bug, which appears only after the search has fallen back.
			runs, late = 0, buggy
			o = explore(t, defaults, body)
			o.requireFailure("failed assertion")
			require.NotContains(t, o.schedule(), "fine")
		})
	}
}

func TestBodyWithRandomIDsIsSampledWithOneWarning(t *testing.T) {
	broadcast := func() {
		var subscribers sync.Map
		var wg sync.WaitGroup
		for range 3 {
			inbox := make(chan int)
			subscribers.Store(rand.Text(), inbox)
			wg.Go(func() { <-inbox })
		}
		for _, inbox := range subscribers.Range {
			inbox.(chan int) <- 1
		}
		wg.Wait()
	}
	o := explore(t, interleave.Options{Schedules: 500}, func(testing.TB) { broadcast() })
	require.Contains(t, o.log, "warning: only random schedules are tried", o.failure)
	require.Regexp(t, `(?s)no failure found in 500 schedules .* fell back to sampling`, o.log)
	require.Contains(t, o.log, "only sampled:\n  - some schedules with a single preemption\n")
	require.Equal(t, 1, strings.Count(o.log, "warning"), o.log)
}

func TestBugInAnUnrepeatableBodyIsFound(t *testing.T) {
	const lateRun = 100 // by which the search has fallen back
	runs := 0
	o := explore(t, defaults, func(t testing.TB) {
		runs++
		unrepeatable(runs)
		if runs < lateRun {
			correct(t)
		} else {
			buggy(t)
		}
	})
	o.requireFailure("failed assertion")
	require.Equal(t, 1, strings.Count(o.log, "may not replay"), o.log)
}

// These repetitions all fail, but another process may get other addresses.
func TestAFailureBesideAMapOfPointersMayNotReplay(t *testing.T) {
	for name, fail := range map[string]func(testing.TB){"in the search": buggy, "in the first schedule": testing.TB.Fail} {
		o := explore(t, defaults, func(t testing.TB) {
			rangeOverPointers()
			fail(t)
		})
		o.requireFailure("failed assertion")
		require.Contains(t, o.log, "the failure may not replay, because the test body ranges over a map", name)
	}
}

func TestABodyThatRepeatsDoesNotFallBackToSampling(t *testing.T) {
	o := explore(t, defaults, func(testing.TB) {
		rangeOverPointers()
		together(func() {})
	})
	require.Regexp(t, `(?s)is covered.*not explored.*other orders of a map with pointer`, o.log, o.failure)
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
