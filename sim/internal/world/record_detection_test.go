package world_test

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/internal/world"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// forEachCase runs a subtest for each scenario file in a directory. A file that names no failure detection runs
// under both, because a fault of a few seconds removes a node only under fast detection.
func forEachCase(t *testing.T, dir string, test func(t *testing.T, f *scenario.File)) {
	paths, err := filepath.Glob(filepath.Join(dir, "*.yaml"))
	require.NoError(t, err)
	require.NotEmpty(t, paths)
	for _, path := range paths {
		f, err := scenario.Read(path)
		require.NoError(t, err)
		t.Run(filepath.Base(path), func(t *testing.T) { test(t, f) })
		if f.Cluster.FailureDetection == "" && !f.AllowsNoEffect() {
			fast, err := scenario.Read(path, "cluster.failure_detection=fast")
			require.NoError(t, err)
			t.Run(filepath.Base(path)+", fast", func(t *testing.T) { test(t, fast) })
		}
	}
}

// passesWithSeeds runs a file with one seed, or many in a soak, and returns the last result.
func passesWithSeeds(t *testing.T, text string) (r *result.Result) {
	t.Helper()
	f, err := scenario.Parse("test.yaml", []byte(text))
	require.NoError(t, err)
	seeds := testenv.Iterations[uint64](1, 20)
	for seed := range seeds {
		r, err = world.Run(f, world.Options{Seed: &seed})
		require.NoError(t, err)
		notPassed := slices.DeleteFunc(slices.Clone(r.Checks), func(c result.Check) bool { return c.Verdict == check.Passed || c.Idle })
		require.Equal(t, check.Passed, r.Verdict, "seed %d: %v", seed, notPassed)
	}
	return r
}

func changesOf(r *result.Result) (texts []string) {
	for _, c := range r.Timeline.Changes {
		texts = append(texts, c.Description)
	}
	return texts
}

func TestOpenSearchDetection(t *testing.T) {
	testenv.Slow(t)
	for name, text := range map[string]string{
		"an idle cluster notices a killed follower and a killed leader": `
cluster: {failure_detection: opensearch, managers: 5}
steps:
  - {at: 5s, crash: d1}
  - {at: 6500ms, expect: [state.m1.members == 7, state.d2.members == 7]}
  - {at: 10s, crash: m1}
  - {at: 11500ms, expect: ['state.d2.leader in ["m2", "m3", "m4", "m5"]', state.d2.members == 6]}`,

		"a silent follower is removed after 29 to 35 s, and back within 5 s": `
cluster: {failure_detection: opensearch}
steps:
  - {at: 1s, link: [d1, rest], loss: 1, for: 3m}
  - {at: 30s, expect: [state.m1.members == 6, state.d2.members == 6]}
  - {at: 36s, expect: [state.m1.members == 5, state.d2.members == 5]}
  - {at: 3m6s, expect: [state.d2.members == 6, state.d1.members == 6, 'state.d1.leader == "m1"']}`,

		"a search waits for as long as the leader reaches both nodes, and holds its permit": `
cluster: {failure_detection: opensearch, data: 1, coordinators: 1}
groups: {g: {node_limit: 1}}
steps:
  - {at: 1s, link: [c1, d1], loss: 1, for: 4m}
  - {at: 2s, search: waiting, group: g, expect: [200, shards.failed == 0, took > 3m59s, took < 4m4s]}
  - {at: 3m, search: throttled, group: g, expect: 429}`,

		"a response that a partition holds back arrives after it": `
cluster: {failure_detection: opensearch, data: 1, coordinators: 1}
steps:
  - {at: 1s, search: waiting, takes: 1s, expect: [200, shards.failed == 0, took > 100s]}
  - {at: 1500ms, link: [c1, d1], loss: 1, for: 100s}`,

		"a leader without a quorum acknowledges nothing, and steps down": `
cluster: {failure_detection: opensearch}
groups: {g: {node_limit: 1}}
steps:
  - {at: 1s, link: [[m1, d1], rest], loss: 1, for: 100s}
  - {at: 2s, put_group: g, node_limit: 2, via: m1, every: 4s, times: 10, expect: status == 503}
  - {at: 3s, get_groups: early, via: d1, expect: status == 503}
  - {at: 30s, get_groups: late, via: m1, expect: status == 503}
  - {at: 29s, expect: state.m1.leader == "m1"}
  - {at: 32s, expect: state.m1.leader != "m1"}
  - {at: 36s, put_group: g, node_limit: 3, via: m2, expect: 200}
  - {at: 37s, get_groups: stale, via: m1, expect: status == 503}`,

		"a leader steps down at once if its voters are killed": `
cluster: {failure_detection: opensearch}
steps:
  - {at: 1s, crash: m2, for: 10s}
  - {at: 1s, crash: m3, for: 10s}
  - {at: 2500ms, expect: state.m1.leader != "m1"}`,

		"a leader is elected over slow links": `
cluster: {failure_detection: opensearch}
steps:
  - {at: 1s, link: [m2, m3], latency: 2s, for: 90s}
  - {at: 10s, crash: m1, for: 80s}
  - {at: 50s, expect: ['state.d1.leader in ["m2", "m3"]']}
  - {at: 51s, put_group: g, via: d1, expect: 200}`,

		"five voters elect a leader over slow links": `
cluster: {failure_detection: opensearch, managers: 5, data: 1}
steps:
  - {at: 1s, link: [m1, m2, m3, m4, m5], latency: 1s..2s, for: 90s}
  - {at: 10s, crash: m1, for: 80s}
  - {at: 85s, expect: ['state.d1.leader in ["m2", "m3", "m4", "m5"]']}`,

		"a node joins and returns over slow links": `
cluster: {failure_detection: opensearch, latency: 2s, data: 2}
groups: {g: {shared_limit: 1}}
steps:
  - {at: 1s, crash: m3, disk: lost, for: 20s}
  - {at: 1s, join: d3, expect: 200}`,

		"a removed voter takes part in an election over a slow link": `
cluster: {failure_detection: opensearch, data: 1}
steps:
  - {at: 1s, link: [m3, rest], loss: 1, for: 50s}
  - {at: 40s, put_group: g, via: m1, expect: 200}
  - {at: 50s, crash: m1, for: 60s}
  - {at: 50s, link: [m2, m3], latency: 2s, for: 60s}
  - {at: 95s, expect: 'state.m2.leader == "m2"'}`,

		"a leader that has restarted does not revive a node that it has never met": `
cluster: {failure_detection: opensearch, managers: 1, data: 2, coordinators: 1, indices: {logs: {shards: 2}}}
steps:
  - {at: 1s, link: [d1, rest], loss: 1, for: 90s}
  - {at: 50s, crash: m1, for: 2s}
  - {at: 70s, search: after, via: c1, expect: [200, took < 1s]}`,

		"a node learns of a leave that it has missed": `
cluster: {failure_detection: opensearch}
steps:
  - {at: 1s, link: [d2, rest], loss: 1, for: 60s}
  - {at: 5s, leave: d1}
  - {at: 2m, expect: [state.m1.members == 5, state.d2.members == 5]}`,

		"a paused sole manager removes nobody": `
cluster: {failure_detection: opensearch, managers: 1, data: 2}
steps:
  - {at: 1s, pause: m1, for: 50s}
  - {at: 50s, expect: state.m1.members == 3}`,

		"a killed node is not taken for a paused one": `
cluster: {failure_detection: opensearch}
steps:
  - {at: 1s, pause: d1, for: 1m}
  - {at: 5s, crash: d1, for: 5s}
  - {at: 6500ms, expect: state.m2.members == 5}
  - {at: 15s, search: a, via: d1, expect: [200, took < 1s]}`,
	} {
		t.Run(name, func(t *testing.T) {
			r := passesWithSeeds(t, text)
			require.Empty(t, r.Notes)
		})
	}
}

// m2 misses the write, so only m3 can win. Its pre-votes wait for m2 until the fault ends, which
// must not stretch its election timeout afterwards. About a third of these simulations would show it.
func TestMajorityElectsALeaderSoonAfterItHeals(t *testing.T) {
	testenv.Slow(t)
	for _, fault := range []string{"pause: m2", "link: [m2, rest], loss: 1"} {
		for start := range 3 {
			passesWithSeeds(t, fmt.Sprintf(`
cluster: {failure_detection: opensearch, data: 1}
steps:
  - {at: 1s, %s, for: 12s}
  - {at: 2s, put_group: reports, allow_no_effect: true}
  - {at: %ds, crash: m1}
  - {at: 18s, expect: state.m3.leader == "m3"}`, fault, 3+start))
		}
	}
}

func TestSlowLinksFailOnlyUnderFastDetection(t *testing.T) {
	testenv.Slow(t)
	const slowDataNode = "link: [d1, rest], latency: 4s"
	// One direction alone outlasts the leader's lease of 500 ms. If only the round trip did, the responses of the
	// two followers could alternate, and keep the lease alive.
	const slowManagers = "link: [m1, m2, m3], latency: 700ms"
	for _, row := range []struct{ detection, fault, change, note string }{
		{"fast", slowDataNode, "d1 removed from the cluster (wlmsim's fast failure detection)", "a running node was taken for dead"},
		{"fast", slowManagers, "m1 deposed as leader (wlmsim's fast failure detection)", "a running leader was deposed"},
		{"fast", "pause: m1", "m1 deposed as leader (wlmsim's fast failure detection)", "a running leader was deposed"},
		{"fast", "crash: m1", "", ""},
		{"opensearch", slowDataNode, "", ""},
		{"opensearch", slowManagers, "", ""},
	} {
		text := fmt.Sprintf(`
cluster: {failure_detection: %s, coordinators: 1}
load: {web: {every: 500ms, for: 25s, allow_no_effect: true}}
steps:
  - {at: 1s, %s, for: 20s}
`, row.detection, row.fault)
		if row.detection == "opensearch" {
			text += "  - {at: 10s, put_group: g, expect: 200}\nexpect: [load.web.served == 50]"
		}
		r := passesWithSeeds(t, text)
		if row.note == "" {
			require.Empty(t, r.Notes, text)
			require.NotContains(t, fmt.Sprint(changesOf(r)), "detection", text)
			continue
		}
		require.Contains(t, changesOf(r), row.change, text)
		require.Contains(t, r.Notes[0].Message, row.note)
		require.Contains(t, r.Notes[0].Message, "failure_detection: opensearch")
		require.Empty(t, r.Warnings, "a warning would fail released files under --fail-on-warning")
	}
}

// Guards against partial responses that no change in the timeline explains.
func TestTimelineNamesAHealthyMemberThatAPeerDrops(t *testing.T) {
	testenv.Slow(t)
	r := passesWithSeeds(t, `
cluster: {failure_detection: fast, managers: 1, data: 4, loss: 0.55}
steps: [{at: 10m, expect: state.m1.leader == "m1"}]`)
	require.Regexp(t, `d\d dropped by a peer \(wlmsim's fast failure detection\)`, changesOf(r))
}

// A node that is cut off drops every other node, and all of them drop it.
func TestTimelineOmitsTheDropsThatAFaultExplains(t *testing.T) {
	testenv.Slow(t)
	for _, fault := range []string{"link: [d1, rest], loss: 1", "link: [d1, rest], latency: 4s", "pause: d1"} {
		r := passesWithSeeds(t, fmt.Sprintf(`cluster: {failure_detection: fast}
steps: [{at: 1s, %s}, {at: 90s, expect: state.m1.members >= 5}]`, fault))
		require.Equal(t, []string{"d1 removed from the cluster (wlmsim's fast failure detection)"}, changesOf(r)[1:], fault)
	}
}

// The nodes that were cut off are still pinging the others when the partition heals.
func TestTimelineOmitsTheDropsAtTheEndOfAFault(t *testing.T) {
	testenv.Slow(t)
	for seed := 1; seed <= 8; seed++ {
		r := run(t, fmt.Sprintf(`seed: %d
cluster: {failure_detection: fast, coordinators: 2, latency: 60ms..100ms}
steps: [{at: 2s, link: [[c2, m3], rest], loss: 1, for: 13s}, {at: 16s, search: a, via: c1}]`, seed))
		for _, c := range r.Timeline.Changes {
			justHealed := c.From >= 15 && c.From < 16
			require.False(t, justHealed && strings.Contains(c.Description, "dropped"), "seed %d: %v", seed, c)
		}
	}
}

func TestHandoverIsNoVerdict(t *testing.T) {
	r := passesWithSeeds(t, `cluster: {failure_detection: fast}
steps: [{at: 1s, lead: m2}, {at: 5s, leave: m2}, {at: 20s, expect: state.m1.members == 5}]`)
	require.Empty(t, r.Notes)
}

func TestCrashedMajorityIsNotBlamedOnFastDetection(t *testing.T) {
	r := passesWithSeeds(t, `cluster: {failure_detection: fast}
steps: [{at: 1s, crash: m2}, {at: 1s, crash: m3}, {at: 5s, expect: state.m1.leader != "m1"}]`)
	require.Empty(t, r.Notes)
}

func TestPausedNodeDoesNothingAndThenGoesOn(t *testing.T) {
	for _, detection := range []string{"fast", "opensearch"} {
		passesWithSeeds(t, `
cluster: {failure_detection: `+detection+`, managers: 1, data: 1, coordinators: 2}
groups: {g: {node_limit: 1}, s: {shared_limit: 5}}
steps:
  - {at: 1s, search: running, group: g, via: c1, takes: 500ms, expect: [200, took > 2s]}
  - {at: 1100ms, pause: c1, for: 2s}
  - {at: 2s, search: unaffected, via: c2, expect: [200, took < 100ms]}
  - {at: 2s, get_stats: g, via: c1, expect: [200, took > 1s]}
  - {at: 3s, expect: permits.c1.g.held == 1}
  - {at: 10s, pause: d1, for: 2s}
  - {at: 10100ms, search: waiting, via: c2, expect: [200, took > 1800ms]}
  - {at: 10100ms, search: shared, group: s, via: c2, expect: [429, took < 300ms, error.reason contains "unavailable"]}`)
	}
}

func TestCrashEndsAPauseOnTheTimeline(t *testing.T) {
	testenv.Slow(t)
	r := passesWithSeeds(t, "steps: [{at: 1s, pause: d1, for: 1m}, {at: 2s, crash: d1, for: 1s}]")
	require.Equal(t, result.Change{From: 1, To: 2, Description: "d1 paused"}, r.Timeline.Changes[0])
}

func TestPeriodAfterSeveralFaultsNamesEach(t *testing.T) {
	r := passesWithSeeds(t, `
load: {web: {every: 500ms, via: m1, for: 3s}}
steps: [{at: 1s, pause: d1, for: 300ms}, {at: 1s, pause: d2, for: 300ms}]`)
	require.Equal(t, `end of "d1, d2 paused"`, r.Timeline.Periods[2].Description)
}

func TestPausedCoordinatorAdmitsTheOldestSearchesFirst(t *testing.T) {
	passesWithSeeds(t, `
cluster: {failure_detection: opensearch, managers: 1, data: 1, coordinators: 1}
groups: {g: {node_limit: 3}}
load: {web: {group: g, every: 100ms, from: 1100ms, for: 1s}}
steps: [{at: 1s, pause: c1, for: 2s}]
expect: [load.web.served == 3, load.web.until(1350ms).served == 3]`)
}
