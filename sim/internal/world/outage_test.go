package world_test

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/internal/world"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// labelsOf returns the label of each period, as the text report has it.
func labelsOf(r *result.Result) (labels []string) {
	periods := r.Timeline.ShownPeriods
	if periods == nil {
		periods = r.Timeline.Periods
	}
	for _, p := range periods {
		labels = append(labels, cmp.Or(p.Brief, p.Description))
	}
	return labels
}

func TestRemovalsWithinMillisecondsStartOnePeriod(t *testing.T) {
	r := run(t, `cluster: {failure_detection: opensearch, managers: 1, data: 2, coordinators: 2}
load: {a: {via: m1, every: 1s, for: 50s}}
steps: [{at: 1s, link: [[d2, c1, c2], rest], loss: 1, for: 45s}]`)
	labels := labelsOf(r)
	require.Len(t, labels, 4)
	require.Equal(t, "partition d2, c1, c2 | m1, d1", labels[1])
	require.Regexp(t, `^\w+, \w+, \w+ removed from the cluster; ongoing: partition \.\.\.$`, labels[2])
	require.Equal(t, `end of "partition ..."`, labels[3])
	require.Equal(t, `end of "partition d2, c1, c2 | m1, d1"`, r.Timeline.ShownPeriods[3].Description)
	require.Len(t, r.Timeline.Changes, 4, "each removal keeps its own time")
}

func TestShortPeriodIsMergedUnlessItHasSomethingToShow(t *testing.T) {
	testenv.Slow(t)
	const steady = "load: {a: {via: m1, every: 1s, for: 4s}}\n"
	for file, want := range map[string][]string{
		steady + "steps: [{at: 1500ms, crash: d2}, {at: 1502ms, crash: d3}]":             {"start", "crash of d2, d3"},
		steady + "steps: [{at: 1500ms, crash: d2}, {at: 1600ms, crash: d3}]":             {"start", "crash of d2", "crash of d3; ongoing: crash of d2"},
		steady + "steps: [{at: 1500ms, pause: d2, for: 5ms}]":                            {"start", "d2 paused", `end of "d2 paused"`},
		steady + "steps: [{at: 500ms, pause: d2, for: 1002ms}, {at: 1500ms, crash: d3}]": {"start", "d2 paused", "crash of d3"},
		"load: {a: {via: m1, burst: 3, takes: 5s}}\nsteps: [{at: 10ms, crash: d2}]":      {"start", "crash of d2"},
	} {
		file = "cluster: {failure_detection: opensearch}\n" + file
		require.Equal(t, want, labelsOf(run(t, file))[:len(want)], file)
	}
}

func TestJSONKeepsThePeriodsThatReportsMerge(t *testing.T) {
	r := run(t, `cluster: {failure_detection: opensearch}
load: {a: {via: m1, every: 1s, for: 4s}}
steps: [{at: 1500ms, crash: d2}, {at: 1502ms, crash: d3}]`)
	short := r.Timeline.Periods[1]
	require.Equal(t, []any{1.5, 1.502, "crash of d2"}, []any{short.From, short.To, short.Description})
	require.Equal(t, "crash of d2, d3", r.Timeline.ShownPeriods[1].Description)
}

func TestLiveStepAndLoadOfTheSameTimeStartOnePeriod(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: it runs on the wall clock")
	}
	f, err := scenario.Parse("live.yaml", []byte(`cluster: {managers: 1, data: 2}
load: {a: {via: m1, burst: 20, every: 200ms, from: 200ms, for: 400ms}}
steps: [{at: 200ms, pause: d2, for: 300ms}]`))
	require.NoError(t, err)
	r, err := world.RunLive(t.Context(), f, world.Options{})
	require.NoError(t, err)
	if late := r.Timeline.Changes[0].From - 0.2; late >= 0.05 {
		t.Skipf("the machine delayed the step by %.3f s, which is a period of its own", late)
	}
	require.NotEmpty(t, r.Timeline.ShownPeriods)
	require.Contains(t, r.Timeline.ShownPeriods[1].Description, "d2 paused")
	require.Contains(t, r.Timeline.ShownPeriods[1].Description, `load "a" starts`)
}

func TestSearchThatHangsAndThenFailsHasItsTime(t *testing.T) {
	r := run(t, `cluster: {failure_detection: opensearch, managers: 1, data: 1}
load: {a: {via: m1, every: 1s, for: 3s}}
steps: [{at: 500ms, pause: d1}, {at: 8s, crash: d1, for: 1s}]`)
	require.Less(t, r.Loads["a"].Latency.Max, 100.0)
	require.InDelta(t, 7000, r.Loads["a"].SlowestErrorMS, 1500, "the search at 1s waits until the crash is noticed")
	require.Zero(t, r.Timeline.Periods[0].Searches.SlowestErrorMS)
}

func TestPendingUpdateStartsAPeriodWhenItReturns(t *testing.T) {
	for _, detection := range []string{"fast", "opensearch"} {
		r := run(t, fmt.Sprintf(`cluster: {failure_detection: %s, managers: 1, data: 1}
groups: {batch: {node_limit: 20}}
load: {a: {group: batch, via: d1, every: 1s, for: 9s}}
steps:
  - {at: 1s, delay: applier.received, node: d1, for: 4s}
  - {at: 2s, put_group: batch, node_limit: 1}
  - {at: 7s, put_group: batch, node_limit: 2}`, detection))
		require.Equal(t, []string{
			"start", "delay at applier.received on d1", "put_group batch node_limit=1 sent, response after 3s; ongoing: delay ...",
			`put_group ... finished; end of "delay ..."`, "put_group batch node_limit=2",
		}, labelsOf(r), detection)
		slow, quick := r.Timeline.Changes[1], r.Timeline.Changes[2]
		require.Equal(t, []float64{2, 2}, []float64{slow.From, slow.To})
		require.InDelta(t, 5, slow.PendingUntil, 0.05)
		require.Equal(t, result.Change{From: 7, To: 7, Description: "put_group batch node_limit=2"}, quick)
	}
}

func TestHotNodeWithoutAShardSaysWhereTheShardsAre(t *testing.T) {
	r := run(t, "load: {a: {burst: 1}}\nsteps: [{at: 0s, delay: shards, node: d3, by: 1s}]")
	require.Equal(t, []result.Warning{{Line: 2, Message: "the data nodes that this step names (d3) hold no shard. All shards are on d1."}}, r.Notes)
}

func TestNodeWhoseIndexIsDeletedLaterIsNotCalledShardless(t *testing.T) {
	r := run(t, `cluster: {managers: 1, data: 2, indices: {kept: {shards: 1}, dropped: {shards: 2}}}
steps: [{at: 1s, pause: d2, for: 1s}, {at: 5s, delete_index: dropped, expect: 200}]`)
	require.Empty(t, r.Notes)
}

func TestNoteWhenAFaultMissesEveryShard(t *testing.T) {
	const file = `cluster: {managers: 1, data: 3, coordinators: 1, indices: {logs: {shards: 1, replicas: 1}}}
load: {a: {via: m1, burst: 1}}
steps: [{at: 1s, %s}]`
	for step, want := range map[string]bool{
		"crash: d3": true, "pause: d3, for: 1s": true, "leave: d3": true, "link: [d3, rest], loss: 1, for: 2s": true,
		"crash: d2": false, "crash: c1": false, "link: [[d2, d3], rest], loss: 1, for: 2s": false,
		"crash: d3, allow_no_effect: true": false,
	} {
		r := run(t, fmt.Sprintf(file, step))
		note := result.Warning{Line: 3, Message: "the data nodes that this step names (d3) hold no shard. All shards are on d1, d2."}
		aboutShards := func(n result.Warning) bool { return strings.Contains(n.Message, "no shard") }
		require.Equal(t, want, slices.Contains(r.Notes, note), step)
		require.Equal(t, want, slices.ContainsFunc(r.Notes, aboutShards), step)
		require.Empty(t, r.Warnings, step)
	}
}
