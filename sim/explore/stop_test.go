package explore_test

import (
	"context"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/explore"
	"github.com/wlmsim/wlmsim/sim/internal/report/progresstext"
	"github.com/wlmsim/wlmsim/sim/result"
)

// contenders is the rest of an explore block in which two searches compete for one permit.
const contenders = `
  actors:
    a: [{search: a, group: g, via: m1, hold: true}]
    b: [{search: b, group: g, via: m1, hold: true}]
groups: {g: {node_limit: 1}}
`

const threeContenders = `groups: {g: {node_limit: 1}}
explore:
  node: m1
  preemptions: 0
  actors:
    a: [{search: a, group: g, hold: true}]
    b: [{search: b, group: g, hold: true}]
    c: [{search: c, group: g, hold: true}]
`

var contests = []struct {
	name, file string
	schedules  int
}{
	{"one node", "explore:\n  node: m1" + contenders, 0},
	{"a cluster", "cluster: {managers: 1, data: 1}\nexplore:" + contenders, 12},
}

func TestStopKeepsTheFailureOfTheRunningSchedule(t *testing.T) {
	for _, row := range contests {
		t.Run(row.name, func(t *testing.T) {
			var last progresstext.Exploration
			watch := func(e progresstext.Exploration) { last = e }
			ctx, stopAt := stoppable(t, 10)

			f := parse(t, row.file+"expect: [never: a == 429]")
			r, err := explore.Run(f, explore.Options{Context: ctx, Watch: watch, Reached: stopAt, Workers: 1})

			require.ErrorIs(t, err, context.Canceled)
			require.Equal(t, check.Failed, r.Verdict)
			require.Equal(t, 10, r.Exploration.Schedules, "none is dropped, and no other begins")
			require.NotEmpty(t, r.Exploration.Outcomes[0].Steps)
			require.Equal(t, r.Exploration.Outcomes[0].Schedule, last.Failure.Exploration.Outcomes[0].Schedule)
		})
	}
}

// In the first schedule, a gets the permit. The next batch has the one that begins with b, which is held until
// the failure is reported, and the one that begins with c, which fails.
func TestStopReportsAFailureWhileAnotherScheduleStillRuns(t *testing.T) {
	f := parse(t, threeContenders+"expect: [never: c == 200]")
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	held, release := context.WithTimeout(t.Context(), time.Minute)
	defer release()
	released := held.Done() // A channel that was made in a bubble could not be closed from outside.
	watch := func(e progresstext.Exploration) {
		if e.Failure != nil {
			release()
		}
	}

	var begun atomic.Int64
	journal := func(schedule string) {
		if (schedule == "b" || schedule == "c") && begun.Add(1) == 2 {
			stop()
		}
		if schedule == "b" {
			<-released
		}
	}
	r, err := explore.Run(f, explore.Options{Context: ctx, Watch: watch, Journal: journal, Workers: 2})

	require.ErrorIs(t, err, context.Canceled)
	require.ErrorIs(t, held.Err(), context.Canceled, "the failure has waited for the held schedule")
	require.Equal(t, check.Failed, r.Verdict)
}

// The report's searches come from all executed schedules, including those that were not merged.
func TestSlowScheduleDoesNotChangeWhichOthersRun(t *testing.T) {
	testenv.Slow(t)
	executed := func(delay time.Duration) (steps []string) {
		var elapsed <-chan time.Time
		o := explore.Options{Workers: 1, Until: func(r *result.Result) bool { return len(r.Exploration.Outcomes) > 1 }}
		o.Progress = func(int) { elapsed = time.After(delay) } // Unlike the journal, this runs in real time.
		o.Journal = func(schedule string) {
			steps = append(steps, schedule)
			if schedule == "b" {
				<-elapsed
			}
		}
		run(t, parse(t, threeContenders), o)
		return steps
	}

	require.Equal(t, executed(0), executed(600*time.Millisecond))
}

// stoppable returns a context, and a hook that ends it in the middle of the nth schedule with a 429.
func stoppable(t *testing.T, n int) (context.Context, func(probe.Step)) {
	ctx, cancel := context.WithCancel(t.Context())
	t.Cleanup(cancel)
	return ctx, func(step probe.Step) {
		if step != probe.Rejected {
			return
		}
		n--
		if n == 0 {
			cancel()
		}
	}
}

// watched explores a file, and also returns all its progress.
func watched(t *testing.T, file string, schedules int) (r *result.Result, all []progresstext.Exploration) {
	watch := func(e progresstext.Exploration) { all = append(all, e) }
	r = run(t, parse(t, file), explore.Options{Watch: watch, Schedules: schedules})
	return r, all
}

func TestProgressHasAFailureEarlyAndALowerBound(t *testing.T) {
	testenv.Slow(t)
	for _, row := range contests {
		t.Run(row.name, func(t *testing.T) {
			r, all := watched(t, row.file+"expect: [never: a != b]", row.schedules)

			require.NotNil(t, all[0].Failure)
			require.Positive(t, all[0].Left)
			for _, e := range all {
				require.LessOrEqual(t, e.Done+e.Left, r.Exploration.Schedules)
				require.True(t, e.Growing || e.Done+e.Left == r.Exploration.Schedules)
			}
		})
	}
}

func TestProgressDoesNotCallAMissingOutcomeAFailure(t *testing.T) {
	testenv.Slow(t)
	for _, row := range contests {
		t.Run(row.name, func(t *testing.T) {
			r, all := watched(t, row.file+"expect: [sometimes: a == 429, fails: a == 429]", row.schedules)

			require.Equal(t, check.Passed, r.Verdict)
			require.False(t, slices.ContainsFunc(all, func(e progresstext.Exploration) bool { return e.Failure != nil }))
		})
	}
}
