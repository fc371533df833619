package interleave_test

import (
	"context"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/interleave"
)

func TestIgnoreLeaksAcceptsTheNameThatALeakPrints(t *testing.T) {
	withJanitor := func(t testing.TB) {
		go func() {
			for range time.Tick(time.Minute) {
				packageLock.Lock()
				time.Sleep(time.Second)
				packageLock.Unlock()
			}
		}()
		time.Sleep(time.Minute)
		correct(t)
	}
	o := explore(t, defaults, withJanitor)
	o.requireFailure("goroutine leak")
	require.Less(t, strings.Count(o.failure, "clock advances to"), 3, "the table shows the ticks")
	name := regexp.MustCompile(`Options.IgnoreLeaks: "(.+)"`).FindStringSubmatch(o.failure)
	require.NotNil(t, name, o.failure)

	options := interleave.Options{IgnoreLeaks: name[1:], Schedules: 50}
	require.Empty(t, explore(t, options, withJanitor).failure)
	o = explore(t, options, func(t testing.TB) {
		withJanitor(t)
		go func() { select {} }()
	})
	o.requireFailure("goroutine leak")
	require.NotContains(t, o.failure, "g1 is blocked")
}

func TestMaxStepsBoundsASchedule(t *testing.T) {
	long := func(testing.TB) {
		var n atomic.Int32
		count := func() {
			for range 300 {
				n.Add(1)
			}
		}
		together(count, count)
	}
	o := explore(t, interleave.Options{MaxSteps: 500}, long)
	o.requireFailure("livelock")
	require.Contains(t, o.failure, "raise Options.MaxSteps (now 500)")
	require.Empty(t, explore(t, interleave.Options{MaxSteps: 700, Schedules: 5}, long).failure)
}

func TestTimerHorizonSparesAGuardTimeout(t *testing.T) {
	guarded := func(t testing.TB) {
		ticker := time.NewTicker(time.Second) // whose early ticks must not add up to the guard
		defer ticker.Stop()
		done, guard := make(chan int), time.After(3*time.Second)
		go close(done)
		for {
			select {
			case <-done:
				return
			case <-ticker.C:
			case <-guard:
				t.Fatal("no answer")
			}
		}
	}
	require.Contains(t, explore(t, interleave.Options{EarlyTimers: true}, guarded).failure, "Options.TimerHorizon")
	o := explore(t, interleave.Options{TimerHorizon: 2 * time.Second, Schedules: 500}, guarded)
	require.Regexp(t, `(?s)is covered.*not explored.*Options.TimerHorizon`, o.log, o.failure)

	explore(t, interleave.Options{TimerHorizon: time.Minute}, func(t testing.TB) { grantAgainstTimer(t, false) }).requireFailure("failed assertion")
}

func TestTimeoutEndsTheSearchWithAPass(t *testing.T) {
	o := explore(t, interleave.Options{Timeout: time.Nanosecond}, correct)
	require.Regexp(t, `(?s)no failure found in 1 schedules .*\nThe search was limited by Options.Timeout \(1ns\).\nApart from round-robin scheduling, only a sample`, o.log, o.failure)
	require.Regexp(t, `(?s)The other 1000 were random.*\nEvery order of the lock, channel and atomic operations is covered`, explore(t, interleave.Options{Timeout: time.Hour}, correct).log)
}

// The long loop makes the clock advance, so the failure is checked by a second exploration.
func TestTimeoutHidesNoFailureThatWasFound(t *testing.T) {
	explore(t, interleave.Options{Timeout: time.Hour}, func(t testing.TB) {
		timer := time.AfterFunc(time.Minute, func() {})
		var work, n atomic.Int32
		for range 2100 {
			work.Add(1)
		}
		timer.Stop()
		increment := func() { n.Store(n.Load() + 1) }
		together(increment, increment)
		if n.Load() != 2 {
			interleave.UseUpTimeout()
			t.Error("an update is lost")
		}
	}).requireFailure("failed assertion")
}

func TestFineSchedulesReserveOnlyTheTimeThatTheyNeed(t *testing.T) {
	for name, c := range map[string]struct {
		timeout, perSchedule time.Duration
		exhausted            bool
		want                 time.Duration
	}{
		"a long timeout":                    {time.Hour, time.Millisecond, false, 3 * time.Second},
		"a long timeout, exhausted search":  {time.Hour, time.Millisecond, true, 3 * time.Second},
		"a short timeout":                   {time.Second, time.Millisecond, false, 100 * time.Millisecond},
		"a short timeout, exhausted search": {time.Second, time.Millisecond, true, 500 * time.Millisecond},
	} {
		assert.Equal(t, c.want, interleave.ReservedTime(c.timeout, c.perSchedule, c.exhausted), name)
	}
}

func TestWorkUntilATimerFiresIsNoLivelock(t *testing.T) {
	// produce wakes a consumer with each job.
	produce := func(until func() bool) {
		jobs := make(chan int)
		together(func() {
			for range jobs {
			}
		}, func() {
			for !until() {
				jobs <- 1
			}
			close(jobs)
		})
	}
	fired := func(c <-chan time.Time) bool {
		select {
		case <-c:
			return true
		default:
			return false
		}
	}
	for name, body := range map[string]func(testing.TB){
		"a deadline": func(t testing.TB) {
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()
			produce(func() bool { return ctx.Err() != nil })
		},
		"a timer that is only polled": func(testing.TB) {
			end := time.After(time.Millisecond)
			produce(func() bool { return fired(end) })
		},
		"many ticks, beside a guard": func(t testing.TB) {
			defer time.AfterFunc(time.Minute, func() { t.Error("no end") }).Stop()
			ticker, ticks := time.NewTicker(time.Millisecond), 0
			defer ticker.Stop()
			produce(func() bool {
				if fired(ticker.C) {
					ticks++
				}
				return ticks == 100
			})
		},
	} {
		t.Run(name, func(t *testing.T) {
			require.Empty(t, explore(t, interleave.Options{Schedules: 5, MaxSteps: 10_000}, body).failure)
		})
	}
}

func TestADeadlockBesideATickerHasNoTicksInItsTable(t *testing.T) {
	heartbeat := func(t testing.TB) {
		for ticks := time.Tick(time.Second); t.Context().Err() == nil; {
			<-ticks
		}
	}
	options := interleave.Options{MaxSteps: 2000}
	o := explore(t, options, func(t testing.TB) {
		go heartbeat(t)
		time.Sleep(time.Minute)
		lostWakeUp(t, false)
	})
	o.requireFailure("deadlock")
	require.Contains(t, o.failure, "the simulated clock advances 60 times")
	require.NotContains(t, o.failure, "clock advances to")
	require.NotContains(t, o.failure, "g1 is blocked")

	o = explore(t, options, func(t testing.TB) {
		go heartbeat(t)
		time.Sleep(time.Hour) // which would end
	})
	o.requireFailure("livelock")
	require.Contains(t, o.failure, "Options.MaxSteps")
}

func TestADeadlockBeginsWithItsCycleAndGroupsWaiters(t *testing.T) {
	o := explore(t, defaults, func(testing.TB) {
		never := make(chan int)
		wait := func() { <-never }
		var first, second sync.Mutex
		lock := func(a, b *sync.Mutex) func() {
			return func() { a.Lock(); time.Sleep(time.Second); b.Lock() }
		}
		together(append(slices.Repeat([]func(){wait}, 20), lock(&first, &second), lock(&second, &first))...)
	})
	assert.Regexp(t, `^deadlock: no goroutine can run
  goroutine g21 is blocked in Mutex.Lock .*
    the lock is held by goroutine g22, .*
  goroutine g22 is blocked in Mutex.Lock .*
    the lock is held by goroutine g21, .*
  the test body is blocked in WaitGroup.Wait .*
    called by .*
  goroutines g1, g2, g3, g4 and 16 more are blocked in channel receive .*

`, o.failure)
}

// A sample goes on deviating for thousands of steps, each of whose schedules is long.
func TestALongFailureIsMinimizedToOneDeviation(t *testing.T) {
	testenv.Slow(t)
	if interleave.DetectsRaces {
		t.Skip("could reach the time limit of a minimization")
	}
	o := explore(t, interleave.Options{MaxSteps: 6000}, func(t testing.TB) {
		var n atomic.Int32
		chatter := func() {
			for range 40 {
				n.Add(1)
			}
		}
		together(chatter, chatter, chatter)
		n.Store(0)
		add := func() {
			n.Store(n.Load() + 1)
			for n.Load() < 2 {
			}
		}
		together(add, add)
	})
	o.requireFailure("livelock")
	require.Len(t, strings.Fields(o.schedule()), 1, o.failure)
}
