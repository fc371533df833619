package explore_test

import (
	"context"
	"runtime/metrics"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/explore"
	"github.com/wlmsim/wlmsim/sim/report"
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
	require.Contains(t, strings.Join(strings.Fields(printed(t, r)), " "), "complete with up to 1 preemption at named steps ("+flags+")")

	require.Nil(t, run(t, f, explore.Options{Preemptions: new(0)}).Exploration.Covered, "it has finished")
}

func TestHeadlineNamesTheExchangedActors(t *testing.T) {
	r := run(t, parse(t, threeTwins), explore.WithLargeSearch(explore.Options{Preemptions: new(1), Anywhere: new(0)}, 0))
	require.Regexp(t, `\d+ executed, exchanging alice, bob and carol`, printed(t, r))
}

// BenchmarkUnfinishedExploration explores millions of schedules for ten minutes. It fails if the process
// takes more than 500 MB.
func BenchmarkUnfinishedExploration(b *testing.B) {
	const duration, maxMB = 10 * time.Minute, 500
	f := parse(b, `
groups: {g: {node_limit: 2}, h: {node_limit: 1}}
explore:
  node: m1
  actors:
    lower: [{put_group: g, node_limit: 1}]
    raise: [{put_group: h, node_limit: 2}]
    a: [{search: a1, group: g}, {search: a2, group: h}]
    b: [{search: b1, group: g}, {search: b2, group: h}]
    c: [{search: c1, group: h}, {search: c2, group: g}]
  observe: {g: permits.m1.g.peak, h: permits.m1.h.peak}
`)
	for b.Loop() {
		ctx, cancel := context.WithTimeout(b.Context(), duration)
		r, err := explore.Run(f, explore.Options{Context: ctx})
		cancel()
		require.ErrorIs(b, err, context.DeadlineExceeded)

		// The runtime never unmaps memory, so the total is at least the peak.
		mapped := []metrics.Sample{{Name: "/memory/classes/total:bytes"}}
		metrics.Read(mapped)
		peakMB := float64(mapped[0].Value.Uint64()) / 1e6
		b.ReportMetric(peakMB, "peak-MB")
		b.ReportMetric(float64(r.Exploration.Schedules), "schedules")
		b.ReportMetric(float64(r.Exploration.Executed), "executed")
		require.Less(b, peakMB, float64(maxMB))
	}
}
