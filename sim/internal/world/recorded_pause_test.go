package world_test

import (
	"context"
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/internal/world"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// pausedSearchScenario returns a file that repeats a row of paused_searches.csv, and expects its
// figures. A permit is held for as long as the coordinator's task lives.
func pausedSearchScenario(r recordedRun) string {
	const start = 2.0 // of the pause, in seconds
	tolerance := 0.3
	if r["pause_s"] == "40" { // The removal depends on the phase of the follower checks.
		tolerance = 1.5
	}
	replicas, settings, options, steps := 0, "", "", ""
	if r["index"] == "replicated" {
		replicas = 1
	}
	switch r["search"] {
	case "timeout":
		options = ", timeout: 500ms"
	case "cancel_after":
		settings = ", settings: {search.cancel_after_time_interval: 1s}"
	case "disconnect":
		steps = fmt.Sprintf("  - {at: %.1fs, end: s}\n", start+r.number("returned_s"))
	}
	took := r.number("returned_s") - r.number("sent_s")
	expect := fmt.Sprintf("status == %s, took > %.1fs, took < %.1fs", r["status"], took-tolerance, took+tolerance)
	switch r["status"] {
	case "200":
		expect += fmt.Sprintf(", shards.failed == %s, timed_out == %s", r["failed_shards"], r["timed_out"])
	case "0":
		expect = "status == 0"
	}
	taskEnd := start + r.number("task_last_seen_s")
	return fmt.Sprintf(`
cluster: {failure_detection: opensearch, managers: 1, data: 2, indices: {logs: {shards: 2, replicas: %d, takes: 1ms}}}
groups: {g: {node_limit: 1%s}}
steps:
  - {at: %.1fs, pause: d2, for: %ss}
  - {at: %.1fs, search: s, group: g, via: m1, size: 0%s, expect: [%s]}
%s  - {at: %.1fs, expect: permits.m1.g.held == 1}
  - {at: %.1fs, expect: permits.m1.g.held == 0}
`, replicas, settings, start, r["pause_s"], start+r.number("sent_s"), options, expect, steps, taskEnd-tolerance, taskEnd+tolerance)
}

func TestSearchesOfAPausedNodeAsRecorded(t *testing.T) {
	testenv.Slow(t)
	searches := readRecordedRuns(t, "testdata/failures/paused_searches.csv")
	require.Len(t, searches, 16)
	for _, r := range searches {
		t.Run(r["pause_s"]+"s/"+r["index"]+"/"+r["search"], func(t *testing.T) {
			require.Empty(t, passesWithSeeds(t, pausedSearchScenario(r)).Notes)
		})
	}
}

// Replica selection must keep counting the requests of a cancelled search. Otherwise the paused node
// looks idle, and each later search waits for it too.
func TestCancelledSearchesStillSteerReplicaSelection(t *testing.T) {
	passesWithSeeds(t, `
cluster: {failure_detection: opensearch, managers: 1, data: 2, indices: {logs: {replicas: 1}}}
load: {web: {via: m1, every: 200ms, for: 12s, cancel_after: 150ms}}
steps: [{at: 2s, pause: d2, for: 10s}]
expect: [load.web.gave_up > 0, load.web.gave_up < 10]`)
}

// The data node is removed only after the leader has been replaced, which takes over a minute in all.
func TestALaterStepAwaitsASearchOfASilentNode(t *testing.T) {
	passesWithSeeds(t, `
cluster: {failure_detection: opensearch, coordinators: 1, data: 2, indices: {logs: {shards: 2}}}
steps:
  - {at: 1s, pause: leader}
  - {at: 1s, pause: d2}
  - {at: 2s, search: first, via: c1, timeout: 1s, expect: [200, took > 1m]}
  - {after: first, search: next, via: c1, expect: 200}`)
}

func TestLiveSearchesWaitForAPausedNode(t *testing.T) {
	testenv.Slow(t)
	f, err := scenario.Parse("test.yaml", []byte(`
cluster: {failure_detection: opensearch, managers: 1, data: 1}
groups: {g: {node_limit: 2}}
steps:
  - {at: 0s, pause: d1, id: gc}
  - {at: 0s, search: timed, group: g, via: m1, takes: 1ms, timeout: 50ms, expect: [200, timed_out == false]}
  - {at: 0s, search: impatient, group: g, via: m1}
  - {at: 1s, end: impatient}
  - {at: 1500ms, search: third, group: g, via: m1, expect: 429}
  - {after: third, end: gc}`))
	require.NoError(t, err)
	r, err := world.RunLive(context.Background(), f, world.Options{})
	require.NoError(t, err)
	require.Equal(t, check.Passed, r.Verdict, "%v", r.Checks)
}
