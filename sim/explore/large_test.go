package explore_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/explore"
	"github.com/wlmsim/wlmsim/sim/internal/report"
	"github.com/wlmsim/wlmsim/sim/result"
)

// printed returns the text report of a result, for a terminal of 80 columns.
func printed(t *testing.T, r *result.Result) string {
	var text strings.Builder
	require.NoError(t, report.Write(&text, "text", []*result.Result{r}, report.Options{Width: 80}))
	return text.String()
}

func TestUnfinishedExplorationNamesItsCompleteBound(t *testing.T) {
	f := parse(t, threeTwins)
	withBound := func(preemptions int) int {
		return run(t, f, explore.Options{Preemptions: &preemptions, Anywhere: new(0)}).Exploration.Schedules
	}
	stoppedAfter := func(schedules int) *result.Result {
		return run(t, f, explore.Options{Schedules: schedules, Anywhere: new(0)})
	}
	none, one := withBound(0), withBound(1)

	require.Nil(t, stoppedAfter(none-1).Exploration.Covered)
	require.Equal(t, 0, stoppedAfter(none).Exploration.Covered.Preemptions)
	require.Equal(t, 0, stoppedAfter(one-1).Exploration.Covered.Preemptions)

	r := stoppedAfter(one + 1)
	const flags = "--preemptions 1 --preemptions-anywhere 0"
	require.Equal(t, &result.Bound{Preemptions: 1, Flags: flags}, r.Exploration.Covered)
	require.Contains(t, r.Orders(), "bound not covered, but complete with up to 1 preemption")
	require.Contains(t, strings.Join(strings.Fields(printed(t, r)), " "), "covered all schedules with up to 1 preemption at named steps ("+flags+")")

	require.Nil(t, run(t, f, explore.Options{Preemptions: new(0)}).Exploration.Covered, "it has finished")
}

func TestHeadlineNamesTheExchangedActors(t *testing.T) {
	r := run(t, parse(t, threeTwins), explore.WithLargeSearch(explore.Options{Preemptions: new(1), Anywhere: new(0)}, 0))
	require.Regexp(t, `\d+ executed; the others only swap the actors alice, bob and carol`, printed(t, r))
}
