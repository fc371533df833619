package interleave_test

import (
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/interleave"
)

var fewSteps = interleave.Options{MaxSteps: 2000}

func TestDeadlockNamesThePollerAndReachesTheLostPermit(t *testing.T) {
	o := explore(t, fewSteps, func(t testing.TB) {
		var held, cancelled atomic.Bool
		acquire := func() {
			for !held.CompareAndSwap(false, true) && t.Context().Err() == nil {
				time.Sleep(10 * time.Millisecond) // polls in vain
			}
		}
		acquire()
		time.AfterFunc(time.Second, func() { held.Store(false) })
		together(func() {
			acquire()
			cancelled.Load() // keeps the permit
		}, func() {
			time.Sleep(2 * time.Second)
			acquire()
		})
	})
	o.requireFailure("deadlock")
	summary, table, _ := strings.Cut(o.failure, "step by step:")
	require.Regexp(t, `(?s)body is blocked in .*\n  goroutine g2 keeps waking from time.Sleep at `+lineWith(t, "polls in vain"), summary)
	require.Contains(t, table, lineWith(t, "keeps the permit"))
	require.Less(t, strings.Count(o.failure, "\n"), 50, o.failure)
}

func TestDeadlockBesideAHeartbeatComesFirstAndStaysShort(t *testing.T) {
	for _, row := range []struct {
		name  string
		start func(t testing.TB)
	}{
		{"ticker", func(t testing.TB) {
			go func() {
				for ticks := time.Tick(time.Second); t.Context().Err() == nil; {
					<-ticks
				}
			}()
		}},
		{"a goroutine for each beat", func(t testing.TB) {
			go func() {
				for t.Context().Err() == nil {
					time.Sleep(time.Second)
					go new(atomic.Int32).Add(1)
				}
			}()
		}},
		{"AfterFunc", func(t testing.TB) {
			var beat func()
			beat = func() {
				if t.Context().Err() == nil {
					time.AfterFunc(time.Second, beat)
				}
			}
			beat()
		}},
	} {
		t.Run(row.name, func(t *testing.T) {
			o := explore(t, fewSteps, func(t testing.TB) {
				row.start(t)
				time.Sleep(time.Minute)
				<-make(chan int) // the true deadlock
			})
			require.Regexp(t, `^deadlock: .*\n  the test body is blocked in channel receive at `+lineWith(t, "the true deadlock"), o.failure)
			require.NotContains(t, o.failure, "clock advances to")
			require.Less(t, strings.Count(o.failure, "\n"), 25, o.failure)
		})
	}
}

func TestDeadlockShowsThePreemptionOfATick(t *testing.T) {
	o := explore(t, fewSteps, func(t testing.TB) {
		var tokens atomic.Int32
		go func() {
			for t.Context().Err() == nil {
				time.Sleep(time.Second)
				tokens.Store(tokens.Load()) // overwrites the token
			}
		}()
		time.Sleep(5 * time.Second)
		tokens.Add(1)
		time.Sleep(time.Millisecond)
		if tokens.Load() == 0 {
			select {}
		}
	})
	o.requireFailure("deadlock")
	require.Contains(t, o.failure, "preempted before atomic.Int32.Store at "+lineWith(t, "overwrites the token"))
}

// The second half of the schedule begins after about 2.5 s, so the loss at 3 s is within it.
func TestDeadlockReachesAPermitThatIsLostLate(t *testing.T) {
	for _, row := range []struct {
		name       string
		afterwards func()
	}{
		{"by a goroutine that ends", func() {}},
		{"by a goroutine that then blocks", func() { select {} }},
	} {
		t.Run(row.name, func(t *testing.T) {
			o := explore(t, fewSteps, func(t testing.TB) {
				var permits atomic.Int32
				together(func() {
					time.Sleep(3 * time.Second)
					permits.Store(0) // loses the permit late
					row.afterwards()
				}, func() {
					for permits.Load() == 0 && t.Context().Err() == nil {
						time.Sleep(10 * time.Millisecond)
					}
				})
			})
			o.requireFailure("deadlock")
			_, table, _ := strings.Cut(o.failure, "step by step:")
			require.Contains(t, table, lineWith(t, "loses the permit late"))
			require.Less(t, strings.Count(o.failure, "\n"), 40, o.failure)
		})
	}
}

func TestDeadlockReachesTheEndOfAPollerInTheSecondHalf(t *testing.T) {
	o := explore(t, fewSteps, func(t testing.TB) {
		var held atomic.Bool
		held.Store(true)
		time.AfterFunc(1500*time.Millisecond, func() { held.Store(false) })
		acquire := func() {
			for !held.CompareAndSwap(false, true) && t.Context().Err() == nil { // polls for the permit
				time.Sleep(10 * time.Millisecond)
			}
		}
		together(acquire, acquire)
	})
	o.requireFailure("deadlock")
	require.Regexp(t, `(?s)Bool.Store at .*created by a timer.*CompareAndSwap at `+lineWith(t, "polls for the permit"), o.failure)
	require.Less(t, strings.Count(o.failure, "\n"), 60, o.failure)
}

func TestDeadlockReachesTheTickThatResumes(t *testing.T) {
	o := explore(t, fewSteps, func(t testing.TB) {
		var tokens atomic.Int32
		go func() {
			for t.Context().Err() == nil {
				time.Sleep(time.Second)
				tokens.Store(tokens.Load()) // stores a stale count
			}
		}()
		together(func() {
			time.Sleep(5 * time.Second)
			tokens.Add(1)
		}, func() {
			for tokens.Load() == 0 && t.Context().Err() == nil {
				time.Sleep(700 * time.Millisecond)
			}
		})
	})
	o.requireFailure("deadlock")
	_, afterAdd, _ := strings.Cut(o.failure, "atomic.Int32.Add at")
	require.Contains(t, afterAdd, "atomic.Int32.Store at "+lineWith(t, "stores a stale count"), o.failure)
	require.Less(t, strings.Count(o.failure, "\n"), 50, o.failure)
}
