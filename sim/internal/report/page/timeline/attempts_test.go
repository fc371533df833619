package timeline_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/internal/report/page/timeline"
)

func TestAttemptsHaveTheOutcomesOfTheirLoadsAndLatenciesForEachFilter(t *testing.T) {
	r := runBuilder(t, `cluster: {managers: 1, data: 2, indices: {logs: {shards: 2, replicas: 0}}}
load:
  web: {user: ann, via: m1, every: 200ms, takes: 10ms, for: 2s}
  slow: {user: bo, via: m1, every: 200ms, takes: 900ms, cancel_after: 100ms, for: 1s}
steps: [{at: 1100ms, crash: d2, for: 2s}]`, "")
	countByLabel := func(run *timeline.Run, a *timeline.Attempts) map[string]int {
		counts := map[string]int{}
		for _, c := range run.Clients {
			if c.Layer > 0 {
				counts[a.Layers[c.Layer-1].Label]++
			}
		}
		return counts
	}
	all := r.Searches

	run := timeline.OfRun(r, r.History.Events())
	a := run.SortIntoBins(1e6) // One bin has all attempts.
	require.Equal(t, map[string]int{"served in full": all.Served - all.Partial, "partial": all.Partial, "gave up": all.GaveUp}, countByLabel(run, a))
	require.Len(t, a.Latencies, 8, "each of three filters can be set or not, and only one load was served")
	points := a.Latencies["ann\nm1\n\nweb"]
	require.Len(t, points, 1)
	require.InDelta(t, r.Loads["web"].Latency.P50, points[0][1], 2)
	require.InDelta(t, r.Loads["web"].Latency.P95, points[0][2], 2)
}

func TestChartOfPermitsHasThePeakOfEachBin(t *testing.T) {
	r := runBuilder(t, small+`groups: {g: {node_limit: 9}}
steps:
  - {at: 1500ms, search: long, group: g, via: m1, takes: 3s}
  - {at: 2500ms, search: short, group: g, via: m1, takes: 10ms}`, "")
	run := timeline.OfRun(r, r.History.Events())
	require.EqualValues(t, 1, run.SortIntoBins(100).Interval)
	require.Equal(t, []timeline.BinValue{{1, 1}, {2, 2}, {3, 1}, {5, 0}}, run.Buckets[0].Peaks)
	require.Equal(t, 2, run.Buckets[0].Peak)
	require.Nil(t, run.Buckets[0].Uncounted)
}
