package explore_test

import (
	"context"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/explore"
	"github.com/wlmsim/wlmsim/sim/result"
)

func failed(r *result.Result) bool { return r.Verdict == check.Failed }

// Until is called at each new outcome, and nothing more is executed after it returned
// true.
func TestUntilEndsAnExploration(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	f := read(t, lagFile, "switches.missing_counters=default_group")
	all := run(t, f, explore.Options{Preemptions: new(1), Anywhere: new(0)})
	asked := 0
	few := run(t, f, explore.Options{Preemptions: new(1), Anywhere: new(0), Until: func(r *result.Result) bool { asked++; return failed(r) }})
	require.Equal(t, check.Failed, few.Verdict)
	require.False(t, few.Exploration.Complete)
	require.Positive(t, asked)
	require.LessOrEqual(t, asked, few.Exploration.Schedules)
	require.Less(t, few.Exploration.Schedules, all.Exploration.Schedules)
	i := slices.IndexFunc(few.Checks, func(c result.Check) bool { return c.Verdict == check.Failed })
	s, err := explore.ParseSchedule(few.Checks[i].Schedule)
	require.NoError(t, err)
	require.True(t, failed(run(t, f, explore.Options{Schedule: s})), "what was found repeats")
	r := run(t, f, explore.Options{Preemptions: new(1), Anywhere: new(0), Until: func(*result.Result) bool { return false }})
	require.True(t, r.Exploration.Complete)
	require.Equal(t, all.Exploration.Schedules, r.Exploration.Schedules)
	require.Equal(t, outcomes(all), outcomes(r))
}

func TestALooseScheduleSkipsStepsThatCannotBeTaken(t *testing.T) {
	f := read(t, lagFile, "switches.missing_counters=default_group")
	s, err := explore.ParseSchedule("unknown update×2 first×20 update applier second×9 applier×9")
	require.NoError(t, err)
	_, err = explore.Run(f, explore.Options{Schedule: s})
	require.ErrorIs(t, err, explore.ErrUsage)
	r := run(t, f, explore.Options{Schedule: s, Loose: true})
	require.Len(t, r.Exploration.Outcomes, 1)
	taken, err := explore.ParseSchedule(r.Exploration.Outcomes[0].Schedule)
	require.NoError(t, err)
	require.Equal(t, []string{"update", "update", "first"}, []string(taken[:3]))
	again := run(t, f, explore.Options{Schedule: taken})
	require.Equal(t, r.Exploration.Outcomes[0].Schedule, again.Exploration.Outcomes[0].Schedule, "what was taken fits")
	require.Equal(t, outcomes(again), outcomes(r))
}

func TestCancellationKeepsWhatWasFoundAndExecutesNoMore(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	r, err := explore.Run(read(t, lagFile), explore.Options{Context: ctx})
	require.ErrorIs(t, err, context.Canceled)
	require.Equal(t, check.Inconclusive, r.Verdict)
	require.Equal(t, 1, r.Exploration.Schedules)
	require.False(t, r.Exploration.Complete)
}
