package timeline_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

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

func TestValuesOfEachFilterAddUpToTheTotals(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		fault := rapid.SampledFrom([]string{"crash: c1", "crash: d1", "pause: c1", "leave: c2", "crash: all", "link: [c1, rest], loss: 1"}).Draw(rt, "fault")
		r := runBuilder(t, fmt.Sprintf(`seed: %d
cluster: {managers: 1, coordinators: 2, data: 1}
groups: {shop: {node_limit: 1}, etl: {node_limit: 1, by: username}}
rules: {all: {group: etl, indices: [logs]}}
load:
  web: {group: shop, every: 250ms, takes: 300ms, for: 3s}
  batch: {index: logs, users: 3, rate: 3/s, for: 3s, cancel_after: 1s}
steps:
  - {at: %dms, %s, for: 1s, allow_no_effect: true}
  - {at: 1500ms, search: one, group: shop, via: c1}`, rapid.Uint16().Draw(rt, "seed"), rapid.IntRange(600, 2500).Draw(rt, "at"), fault), "")
		run := timeline.OfRun(r, r.History.Events())
		run.SortIntoBins(10)

		sent := map[string]int{} // by load
		for _, c := range run.Clients {
			if c.Series != "" {
				require.NotContains(rt, []string{c.Node, c.User, c.Group}, "", "no value of some filter selects this attempt")
				require.Positive(rt, c.Layer)
			}
			if c.Group == map[string]string{"web": "shop", "steps": "shop"}[c.Series] {
				sent[c.Series]++
			}
		}
		require.Equal(rt, r.Loads["web"].Sent, sent["web"])
		require.Equal(rt, 1, sent["steps"])
	})
}

func TestGroupHasTheErrorsOfAnOutage(t *testing.T) {
	r := runBuilder(t, `cluster: {coordinators: 1, data: 2}
switches: {rule_store: state} # The node has its rule as soon as it has restarted.
groups: {shop: {node_limit: 10}}
rules: {all: {group: shop, indices: [logs]}}
load: {web: {index: logs, rate: 10/s, for: 15s}}
steps: [{at: 5s, crash: c1, for: 5s}]`, "")
	run := timeline.OfRun(r, r.History.Events())
	layers, counts := run.SortIntoBins(15).Layers, map[string]int{}
	for _, c := range run.Clients {
		if c.Group == "shop" {
			counts[layers[c.Layer-1].Label]++
		}
	}
	require.Greater(t, r.Searches.Failed, 30)
	require.Equal(t, map[string]int{"served": r.Searches.Served, "errors": r.Searches.Failed}, counts)
}

func TestPanelHasNoLimitWhileTheFirstOneIsLate(t *testing.T) {
	const file = `steps:
  - {at: 1s, delay: applier.published, node: d1, for: 5s}
  - {at: 1s, put_group: new, node_limit: 1}
  - {at: 2s, search: first, group: new, via: d1}
  - {at: 7s, search: second, group: new, via: d1}`
	for switches, inLag := range map[string]string{"": "no limit until a listener", "switches: {gate: none}\n": "limit 1$"} {
		r := runBuilder(t, switches+file, "")
		requireLines(t, describeRun(timeline.OfRun(r, r.History.Events())), []string{`first .*\] ` + inLag, `second .*\] limit 1$`}, "second .*no limit")
	}
}
