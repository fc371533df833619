package interleave_test

import (
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/interleave"
)

// lateOutcome is a test that go test is about to end.
type lateOutcome struct{ outcome }

func (*lateOutcome) Deadline() (time.Time, bool) { return time.Now(), true }

func exploreLate(t *testing.T, body func(testing.TB)) *outcome {
	t.Helper()
	needHooks(t)
	o := &lateOutcome{outcome{TB: t}}
	var wg sync.WaitGroup
	wg.Go(func() { interleave.Test(o, interleave.Options{}, body) })
	wg.Wait()
	return &o.outcome
}

// losesAnUpdate fails in some schedules.
func losesAnUpdate(t testing.TB) {
	var n atomic.Int32
	increment := func() { n.Store(n.Load() + 1) }
	together(increment, increment, increment)
	if n.Load() != 3 {
		t.Error("an update is lost")
	}
}

func TestDeadlineSkipsTheMinimization(t *testing.T) {
	runs := 0
	counted := func(t testing.TB) {
		runs++
		losesAnUpdate(t)
	}
	explore(t, interleave.Options{}, counted).requireFailure("failed assertion")
	withMinimization := runs

	runs = 0
	exploreLate(t, counted).requireFailure("failed assertion")
	require.Less(t, runs, withMinimization)
}

// The long loop makes the clock advance, so the failure is checked by a second exploration.
func TestDeadlineReportsTheFailureThatASecondExplorationChecks(t *testing.T) {
	o := exploreLate(t, func(t testing.TB) {
		timer := time.AfterFunc(time.Minute, func() {})
		var work atomic.Int32
		for range 2100 {
			work.Add(1)
		}
		if !timer.Stop() {
			t.Error("the timer has fired")
		}
		together(func() { work.Add(1) }, func() { work.Add(1) })
	})
	o.requireFailure("failed assertion")
	require.Contains(t, o.log, "go test was about to time out")
}

func TestDeadlineDoesNotShortenASearchWithoutAFailure(t *testing.T) {
	o := exploreLate(t, correct)
	require.Regexp(t, `(?s)The other 1000 were random.*\nEvery order of the lock, channel and atomic operations is covered`, o.log)
}
