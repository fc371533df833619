package world_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/goruntime/exact"
	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/internal/world"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

const sharedLimit = "groups: {reports: {shared_limit: 2}}\n"

// These nodes never have the newest state within a second, which must not keep them out.
func TestSlowNodeReturns(t *testing.T) {
	testenv.Slow(t)
	const updates = "{at: 10s, put_group: other, node_limit: 3, via: m1, every: 1s, times: 45}"
	for _, c := range []struct{ name, cluster, steps string }{
		{"far, after a restart", "managers: 1, data: 2, latency: 520ms", `
  - {at: 1s, crash: d2, for: 15s}
  - {at: 50s, search: late, via: d2, expect: 200}`},
		{"slow disk, after a restart", "managers: 1, data: 2", `
  - {at: 1s, crash: m1, for: 2s}
  - {at: 1s, crash: d2, for: 15s}
  - {at: 2s, delay: disk, node: d2, by: 1200ms, for: 1m}
  - ` + updates + `
  - {at: 50s, search: late, via: d2, expect: 200}`},
		{"manager with a slow disk", "managers: 2, data: 1", `
  - {at: 1s, leave: m2, for: 15s}
  - {at: 2s, delay: disk, node: m2, by: 1200ms, for: 1m}
  - ` + updates + `
  - {at: 50s, search: late, via: m2, expect: 200}`},
	} {
		t.Run(c.name, func(t *testing.T) {
			holds(t, run(t, "cluster: {failure_detection: fast, "+c.cluster+"}\n"+sharedLimit+"steps:"+c.steps))
		})
	}
}

func TestLaggingMemberBlocksNoOther(t *testing.T) {
	holds(t, run(t, `
cluster: {managers: 1, data: 3}
`+sharedLimit+`steps:
  - {at: 1s, crash: d1, for: 15s}
  - {at: 1s, crash: d2, for: 15s}
  - {at: 1s, crash: d3, for: 20s}
  - {at: 2s, delay: applier.received, node: d1, by: 30s, for: 20s}
  - {at: 2s, delay: applier.received, node: d2, by: 30s, for: 20s}
  - {at: 22s, get_groups: a, via: d3, expect: 200}`))
}

func TestSecondManagerGetsNoVoteThatCostsTheLease(t *testing.T) {
	testenv.Slow(t)
	for _, latency := range []string{"300ms", "520ms"} {
		t.Run(latency, func(t *testing.T) {
			holds(t, run(t, `
cluster: {managers: 2, data: 1, failure_detection: fast}
steps:
  - {at: 1s, leave: m2, for: 5s}
  - {at: 5s, link: [m2, rest], latency: `+latency+`, for: 40s}
  - {at: 30s, put_group: g, node_limit: 2, via: m1, expect: 200}
  - {at: 40s, search: far, via: m2, expect: 503}
  - {at: 55s, search: near, via: m2, expect: 200}`))
		})
	}
}

func TestFarManagerGetsNoVoteWhileAnotherIsDead(t *testing.T) {
	testenv.Slow(t)
	holds(t, run(t, `
cluster: {failure_detection: fast, managers: 4, data: 1}
steps:
  - {at: 1s, leave: m4, for: 14s}
  - {at: 2s, crash: m3, for: 60s}
  - {at: 14s, link: [m4, rest], latency: 350ms, for: 40s}
  - {at: 30s, put_group: g, node_limit: 2, via: m1, every: 5s, times: 4, expect: 200}`))
}

func TestManagerThatLeavesDuringItsCatchUpGetsNoVote(t *testing.T) {
	testenv.Slow(t)
	for caughtUp := 4160; caughtUp <= 4300; caughtUp += 20 {
		holds(t, run(t, fmt.Sprintf(`
cluster: {managers: 2, data: 1, latency: 30ms}
steps:
  - {at: 1s, leave: m2, for: 2s}
  - {at: 3010ms, delay: applier.notified, node: m2, id: lag}
  - {at: 4200ms, leave: m2}
  - {at: %dms, end: lag}
  - {at: 6s, put_group: g, via: m1, expect: 200}`, caughtUp)))
	}
}

func TestVerdictOnAnUnheardNodeGetsANote(t *testing.T) {
	for _, c := range []struct {
		name, steps string
		noted       bool
	}{
		{"running", "{at: 3s, link: [m1, rest], loss: 1, for: 10s}", true},
		{"restarted since the state recorded it", "{at: 3s, link: [m1, rest], loss: 1, for: 10s}, {at: 3s, crash: d1, for: 1s}", true},
		{"dead", "{at: 3s, crash: d1, for: 15s}", false},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := run(t, "cluster: {managers: 1, data: 1, failure_detection: fast}\n"+sharedLimit+"steps: [{at: 2s, crash: m1, for: 2s}, "+c.steps+"]")
			holds(t, r)
			if c.noted {
				require.Contains(t, fmt.Sprint(r.Notes), "a running node was taken for dead")
			} else {
				require.NotContains(t, fmt.Sprint(r.Notes), "taken for dead")
			}
		})
	}
}

func TestRestartedDataNodeIsUnavailableUntilItKnowsItsIndices(t *testing.T) {
	holds(t, run(t, `
cluster: {managers: 1, data: 1}
steps:
  - {at: 2s, crash: d1, for: 2s}
  - {at: 3s, delay: applier.received, node: d1, by: 1s, for: 2s}
  - {at: 4500ms, search: early, via: m1, expect: 503}
  - {at: 10s, search: late, via: m1, expect: 200}
  - {at: 11s, delay: applier.received, node: m1, for: 5s}
  - {at: 12s, delete_index: logs}
  - {at: 13s, search: deleted, via: m1, index: logs, expect: [404, error.type == "search_phase_execution_exception"]}`))
}

// A transfer of leadership never succeeds over such a link, so a leader must leave without one.
func TestLeaderOfTwoManagersLeavesOverASlowLink(t *testing.T) {
	holds(t, run(t, `
cluster: {failure_detection: opensearch, managers: 2, data: 1, latency: 700ms}
steps:
  - {at: 3s..4s, leave: m1}
  - {at: 59s, expect: [state.d1.members == 2]}
  - {at: 60s, put_group: late, node_limit: 2, via: d1, expect: 200}`))
}

// A second d2 joins just before the paused one returns, which lags, and rightly denies owning the bucket.
func TestDenialIsNotBlamedOnTheOwnersNamesake(t *testing.T) {
	holds(t, run(t, `
cluster:
  failure_detection: opensearch
  managers: 1
  data: 2
  coordinators: 1
  delays: {applier.received: 1s}
  indices: {logs: {shards: 1, replicas: 1}}
groups: {g: {shared_limit: 4}}
load: {web: {group: g, via: [d2, c1], every: 1s, takes: 15s, for: 57s}}
steps:
  - {at: 2402ms, pause: d2, for: 42s}
  - {at: 43297ms, join: d2, allow_no_effect: true}`))
}

func TestLateChangeOfAMemberIsCorrected(t *testing.T) {
	testenv.Slow(t)
	for _, c := range []struct{ name, text string }{
		{"left mark", `
cluster: {managers: 3, data: 1}
steps:
  - {at: 1s, crash: d1, for: 12s}
  - {at: 10s, crash: m2, for: 8s}
  - {at: 10s, crash: m3, for: 8s}
  - {at: 10s, put_group: g, shared_limit: 1, via: m1, id: first, allow_no_effect: true}
  - {at: 11s, end: first}
  - {at: 29s, expect: state.m1.version != 7} # Version 7 sets the mark, and 8 removes it.`},
		{"node that has left for good", `
cluster: {managers: 3, data: 1, coordinators: 1}
steps:
  - {at: 0s, lead: m1, allow_no_effect: true}
  - {at: 3s, crash: m2, for: 8s}
  - {at: 3s, crash: m3, for: 25s} # Without m3, only m1 can be elected, and it has the removal in its log.
  - {at: 3s, leave: c1}
  - {at: 40s, expect: state.m1.members == 4}`},
	} {
		t.Run(c.name, func(t *testing.T) {
			for seed := 1; seed <= 3; seed++ {
				holds(t, run(t, fmt.Sprint("seed: ", seed, c.text)))
			}
		})
	}
}

func TestRunSaysWhichOfTwoNodesKeptTheName(t *testing.T) {
	const laterKept = "the later one kept the name; the earlier one "
	for _, c := range []struct{ name, fault, status, note string }{
		{"paused", "pause: c1", "200", laterKept + "ran on outside the cluster, until the end of the run stopped it"},
		{"down", "crash: c1", "200", laterKept + "was down, and was not restarted"},
		{"healthy", "pause: d2", "409", "the earlier one kept the name; the later one withdrew"},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := run(t, `
cluster: {managers: 1, data: 2, coordinators: 1}
steps:
  - {at: 1s, `+c.fault+`, for: 70s, allow_no_effect: true}
  - {at: 40s, join: c1, expect: `+c.status+`}`)
			holds(t, r)
			require.Contains(t, fmt.Sprint(r.Notes), "two nodes were named c1: "+c.note)
		})
	}
}

// The join has no expectation, so only the invariants can object to its outcome. Neither the brief pause nor the
// later crash may excuse a replacement.
func TestSecondNodeDoesNotReplaceAHealthyOne(t *testing.T) {
	holds(t, run(t, `
cluster: {managers: 1, data: 1, coordinators: 1}
steps:
  - {at: 1s, pause: c1, for: 100ms, allow_no_effect: true}
  - {at: 1s, join: c1, allow_no_effect: true}
  - {at: 10s, crash: c1, for: 1s}`))
}

// The join has no expectation, because the schedule decides which node keeps the name.
func TestRunSettlesAfterAContestedJoin(t *testing.T) {
	testenv.Slow(t)
	for _, c := range []struct{ name, cluster, steps string }{
		{"the leader admits a node that withdraws", "managers: 1", "{at: 3s, leave: d2}, {at: 3005ms, join: d2, allow_no_effect: true}"},
		{"two joins at once", "managers: 1", "{at: 3s, join: d3, allow_no_effect: true}, {at: 3s, join: d3, allow_no_effect: true}"},
		{
			"the name passes on while a node is stopped", "managers: 3, latency: 100ms",
			"{at: 3s, pause: c1, for: 1500ms, allow_no_effect: true}, {at: 3s, join: c1, allow_no_effect: true}",
		},
		{
			"a third node after the second has withdrawn", "managers: 1",
			`{at: 3s, pause: c1, for: 1500ms, allow_no_effect: true}, {at: 3s, join: c1, allow_no_effect: true},
  {at: 20s, crash: c1}, {at: 60s, join: c1, allow_no_effect: true}`,
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			for seed := 1; seed <= 3; seed++ {
				holds(t, run(t, fmt.Sprintf("seed: %d\ncluster: {%s, data: 2, coordinators: 1}\nsteps: [%s]", seed, c.cluster, c.steps)))
			}
		})
	}
}

// The delay stands in for a bug. Only a node that has withdrawn may leave an entry behind.
func TestAdmittedNodeThatNeverBecomesReadyFailsSettles(t *testing.T) {
	testenv.Slow(t)
	r := run(t, `
cluster: {managers: 1, data: 1}
steps:
  - {at: 3s, join: d2, expect: 503}
  - {at: 3s, delay: applier.notify, node: d2, for: 140s}`)
	require.Contains(t, fmt.Sprint(r.Checks), "has d1, d2, m1 in its state, want d1, m1")
}

// The leader's state has the second d2 when that withdraws, so the end of the run must wait for the first to return.
func TestNodeThatWithdrawsAfterItsJoinKeepsNoName(t *testing.T) {
	r := run(t, `
cluster: {failure_detection: fast, managers: 1, data: 2, coordinators: 1}
steps:
  - {at: 2s, link: [d2, rest], loss: 1, for: 14s}
  - {at: 11700ms, join: d2, allow_no_effect: true}`)
	holds(t, r)
}

// The second c1 is on no side of the partition. The leader admits it, but it reaches the first one, and withdraws.
// It must not become ready meanwhile. Nor may its end free the permits that the first one acquires after the
// partition, while the owner still lists that one as dead.
func TestSecondNodeWithdrawsBeforeAPartitionedOneReturns(t *testing.T) {
	testenv.Slow(t)
	for _, delays := range []string{"{}", "{applier.received: 2500ms}"} {
		for seed := 1; seed <= 4; seed++ {
			holds(t, run(t, fmt.Sprintf(`
seed: %d
cluster: {failure_detection: fast, delays: %s, managers: 1, data: 2, coordinators: 1, indices: {shop: {shards: 1, replicas: 1}}}
groups: {api: {shared_limit: 40}}
load: {app: {group: api, via: c1, every: 800ms, takes: 14s, for: 30s}}
steps:
  - {at: 3s, link: [c1, rest], loss: 1, for: 12s}
  - {at: 9s, join: c1, expect: 409}`, seed, delays)))
		}
	}
}

// When the leader of two voters leaves over a slow link, some schedules elect no leader any more: see "A majority
// without a leader" in docs/reference/behavior.md. Only exact seeds are certain to avoid them.
func TestLeaderThatGivesUpItsLeaveIsAddedAgain(t *testing.T) {
	if testing.Short() || !exact.Enabled {
		t.Skip("slow, and repeatable only in the deterministic build")
	}
	const text = `
cluster: {nodes: 2, failure_detection: opensearch}
steps:
  - {at: 1s, link: [m2, rest], latency: 2s, for: 12s}
  - {at: 2s, leave: m1, for: 15s}
  - {at: 6s..11s, crash: m1, for: 8s}`
	for seed := 1; seed <= 3; seed++ {
		holds(t, run(t, fmt.Sprint("seed: ", seed, text)))
	}
}

// These files guard against permits that are freed too early or too late when nodes come and go, against messages
// that a pause loses, and against transfers of the leadership that deadlock.
func TestMemberCases(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	forEachCase(t, "testdata/members", func(t *testing.T, f *scenario.File) {
		r, err := world.Run(f, world.Options{})
		require.NoError(t, err)
		holds(t, r)
	})
}

// Fast failure detection gives the owner up, and fails the messages that OpenSearch would still deliver.
func TestSilentOwnerLeaksNoPermit(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	const pause, partition = "pause: d2", "link: [d2, rest], loss: 1"
	for _, row := range []struct {
		fault   string
		seconds int
	}{{pause, 6}, {pause, 11}, {pause, 25}, {partition, 9}, {partition, 11}, {partition, 25}} {
		t.Run(fmt.Sprintf("%s for %ds", row.fault, row.seconds), func(t *testing.T) {
			r := run(t, fmt.Sprintf(`
cluster: {failure_detection: fast, managers: 1, data: 2, coordinators: 1, indices: {logs: {shards: 2, replicas: 1}}}
groups: {g: {shared_limit: 3}} # d2 is the owner
load: {web: {group: g, every: 200ms, takes: 500ms, for: 40s}}
steps: [{at: 2s, %s, for: %ds}]
expect: [load.web.until(4s).throttled > 0, load.web.from(35s).throttled == 0]`, row.fault, row.seconds))
			holds(t, r)
			require.False(t, hasLeakedPermit(r))
		})
	}
}

func TestLoadUsesANodeThatAStepJoins(t *testing.T) {
	testenv.Slow(t)
	for _, row := range []struct {
		name, load, expect string
		coordinators       []string
	}{
		{"its own node", "via: c1", "load.web.until(2s).failed == 2 and load.web.served == 4", []string{"c1"}},
		{"a list", "via: [c1, m1]", "load.web.failed == 1 and load.web.served == 5", []string{"m1", "c1"}},
		{"a failover", "via: c1, retry: {attempts: 2, statuses: [0]}", "load.web.served == 6", []string{"d1", "c1"}},
	} {
		t.Run(row.name, func(t *testing.T) {
			r := run(t, fmt.Sprintf(`
cluster: {managers: 1, data: 1}
load: {web: {%s, every: 1s, for: 6s}}
steps: [{at: 1200ms, join: c1}]
expect: [%s]`, row.load, row.expect))
			holds(t, r)
			require.Equal(t, row.coordinators, r.LoadDetails[0].Coordinators)
		})
	}
}

func TestLoadFollowsANameThatJoinsAgain(t *testing.T) {
	holds(t, run(t, `
cluster: {managers: 1, data: 1, coordinators: 1}
load: {web: {via: c1, every: 1s, from: 6s, for: 3s}}
steps: [{at: 1s, leave: c1}, {at: 3s, join: c1}]
expect: [load.web.served == 3]`))
}

// Jitter can make a request seem lost although its owner counts as alive, and grants it. Only some seeds show that.
func TestFailedRequestToALiveOwnerLeaksNoPermit(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	f, err := scenario.Read("testdata/members/paused-owner-behind-jitter.yaml", "cluster.failure_detection=fast")
	require.NoError(t, err)

	for seed := uint64(12); seed < 20; seed++ {
		r, err := world.Run(f, world.Options{Seed: &seed})
		require.NoError(t, err)
		require.False(t, hasLeakedPermit(r), "seed %d", seed)
	}
}

// A stall would excuse violations of shared limits for the rest of the run, although the first m2 is healthy.
func TestRefusedJoinStallsNoMember(t *testing.T) {
	r := run(t, "cluster: {nodes: 3}\nsteps: [{at: 3s, join: m2, expect: 409}]", keepHistory)
	holds(t, r)
	require.NotEmpty(t, r.History.Events())
	for _, e := range r.History.Events() {
		require.NotEqual(t, history.NodeStalled, e.Fault.Kind, e.Detail)
	}
}

// With about half of all seeds, the second m2 is admitted after the crash, and withdraws while it counts permits.
func TestOwnerThatWithdrawsLeaksNoPermit(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	const file = `
seed: %d
cluster: {nodes: 3, failure_detection: opensearch, latency: 1ms}
groups: {g: {shared_limit: 2, by: username}}
load: {w: {group: g, users: 4, rate: 12/s, takes: 600ms, for: 55s}}
steps: [{at: 3s, join: m2}, {at: 3100ms, crash: m2, for: 12s}]
`
	for seed := range 5 {
		holds(t, run(t, fmt.Sprintf(file, seed)))
	}
}

// hasLeakedPermit reports whether the invariants have traced a leak to a known bug.
func hasLeakedPermit(r *result.Result) bool {
	return slices.ContainsFunc(r.Checks, func(c result.Check) bool {
		return c.Name == string(scenario.PermitsReturn) && c.Verdict == check.ExpectedFailure
	})
}
