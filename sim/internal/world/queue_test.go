package world_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/internal/world"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
	"github.com/wlmsim/wlmsim/wlm"
)

const queuedGroup = "profile: \"3.11\"\ngroups: {g: {node_limit: 1, queue: 5}}\n"

// The shares are those of "impatient clients" in the recordings' observed.jsonl.
func TestImpatientClientsAreServedAsOnARealNode(t *testing.T) {
	testenv.Slow(t)
	for queue, real := range map[string]float64{"none": 0.49, "20": 0.63, "200": 0.13} {
		r := requirePassed(t, `
profile: "3.11"
cluster: {nodes: 1, latency: 0s}
groups: {g: {node_limit: 5, queue: `+queue+`}}
load: {app: {group: g, for: 2m, rate: 40/s, takes: 200ms, cancel_after: 2s}}
`)
		require.InDelta(t, real, r.Searches.Share(r.Searches.Served), 0.07, "queue: %s", queue)
		require.Equal(t, queue == "200", len(r.Notes) == 1, "only the long queue gets the note on impatient clients: %v", r.Notes)
	}
}

// One permit, random arrivals and a fixed service time make an M/D/1 queue, whose mean wait has a formula.
func TestMeanWaitIsThatOfThePollaczekKhinchineFormula(t *testing.T) {
	testenv.Slow(t)
	const utilization, serviceMS = 0.6, 100.0
	r := requirePassed(t, `
profile: "3.11"
cluster: {nodes: 1, latency: 0s}
groups: {g: {node_limit: 1, queue: 1000}}
load: {app: {group: g, for: 30m, rate: 6/s, takes: 100ms}}
`)
	s := r.Loads["app"]
	require.InEpsilon(t, utilization, s.Share(s.Queued), 0.05)
	require.InEpsilon(t, utilization*serviceMS/(2*(1-utilization)), s.Wait.Mean, 0.12)
	require.EqualValues(t, s.Queued, r.Groups["g"].Queue.Completions)
	require.InEpsilon(t, s.Wait.Mean*float64(s.Served), r.Groups["g"].Queue.WaitMillis, 0.001)
}

func TestRowsSayHowAWaitEnded(t *testing.T) {
	for _, row := range []struct{ step, want string }{
		{"put_group: g, node_limit: 3", `waited 2s behind search "a" and 1 waiting search; permit 3 of 3`},
		{"put_group: g, by: username", `started without a permit, because the group's "by" was changed`},
		{"put_group: g, resiliency_mode: monitor", "started without a permit, because the group went into monitor mode"},
		{"put_group: g, node_limit: none", "started without a permit, because the group's node_limit was removed"},
		{"delete_group: g", "started without a permit, because the group was deleted"},
		{"put_settings: {wlm.workload_group.mode: disabled}", "started without a permit, because workload management was no longer enabled"},
		{"put_group: g, queue: none", `waited 18s behind search "a" and 1 waiting search; permit 1 of 1`},
		{"end: c", `waited 2s behind search "a" and 1 waiting search`},
	} {
		r := requirePassed(t, queuedGroup+`
cluster: {nodes: 1, latency: 0s}
steps:
  - {at: 1s, search: a, user: u, group: g, takes: 10s}
  - {at: 2s, search: b, user: u, group: g, takes: 10s}
  - {at: 3s, search: c, user: u, group: g, takes: 10s}
  - {at: 5s, `+row.step+"}")
		require.Contains(t, strings.Join(r.StepRows[2].Results, "\n"), row.want, row.step)
		require.Equal(t, 2, r.Searches.Queued, row.step)
	}
}

func TestExpressionsReadTheWaits(t *testing.T) {
	r := requirePassed(t, queuedGroup+`
cluster: {nodes: 1, latency: 0s}
load:
  early: {group: g, burst: 7, from: 1s, takes: 1s}
  multi: {group: g, burst: 1, searches: 3, from: 10s, takes: 1s}
steps:
  - {at: 1500ms, get_stats: g, expect: [queue.current == 5, queue.rejections == 1]}
  - {at: 20s, search: items, searches: 2, group: g, takes: 1s, expect: "999ms < items[0].waited + items[1].waited < 1001ms"}
expect:
  - load.early.queued == 5 and load.early.throttled == 1
  - 1.99s < load.early.wait.median < 2.01s and 4.99s < load.early.wait.max < 5.01s
  - load.early.from(2s).sent == 0 and 2.49s < load.early.until(2s).wait.mean < 2.51s
  - load.multi.queued == 2
  - 18990 < stats.g.queue.wait_time_in_millis < 19010
  - state.m1.groups.g.queue == 5
  - never: stats.g.queue.current > 5
`)
	require.Equal(t, 8, r.Searches.Queued)
	require.Equal(t, result.Causes{QueueFull: 1}, r.Searches.Causes)

	var explained []string
	for _, e := range r.Timeline.Explanations {
		explained = append(explained, fmt.Sprintf("%d waited, %d throttled: %s", e.Queued, e.Throttled, e.Description))
	}
	require.Contains(t, explained[0], `5 waited, 0 throttled: Group "g" reached its limit on m1. Load "early" held the only permit`)
	require.Contains(t, explained[2], `0 waited, 1 throttled: Group "g" reached its limit on m1, and the request queue was full.`)
}

func TestAWaitThatIsAlmostTheExpectedOneIsNotRounded(t *testing.T) {
	r := run(t, queuedGroup+`
cluster: {nodes: 1, latency: 0s}
steps:
  - {at: 1s, search: a, group: g, takes: 1000010us}
  - {at: 1s, search: b, group: g, expect: waited == 1s}`)
	i := slices.IndexFunc(r.Checks, func(c result.Check) bool { return c.Verdict == check.Failed })
	require.Regexp(t, `waited is 1\.0000\d+s, expected 1s`, r.Checks[i].Message)
}

func TestNeverSeesAQueueThatIsBrieflyLong(t *testing.T) {
	r := run(t, queuedGroup+"load: {app: {group: g, via: m1, burst: 4, takes: 1s}}\nexpect: [never: stats.g.queue.current > 2]")
	require.Equal(t, check.Failed, r.Verdict)
}

func TestBacklogSurvivesEachFault(t *testing.T) {
	testenv.Slow(t)
	for _, fault := range []string{
		"crash: c1, for: 5s", "crash: d1", "crash: leader, for: 5s", "leave: c1", "pause: c1, for: 5s", "pause: d1, for: 5s",
		"link: [c1, rest], loss: 1, for: 20s", "delay: applier.published, node: c1, for: 5s", "delay: wlm.queued, node: c1, for: 3s",
		"delay: wlm.dequeued, node: c1, for: 3s",
	} {
		t.Run(fault, func(t *testing.T) {
			t.Parallel()
			r := run(t, `
profile: "3.11"
cluster: {coordinators: 1}
groups: {g: {node_limit: 3, queue: 40}}
load: {app: {group: g, via: c1, rate: 25/s, for: 15s, takes: 200ms, cancel_after: 4s}}
steps:
  - {at: 4900ms, expect: stats.c1.g.queue.current > 5}
  - {at: 5s, `+fault+`}
  - {at: 6s, put_group: g, node_limit: 2, via: m2, allow_no_effect: true}
`)
			require.Equal(t, check.Passed, r.Verdict, r.Summary)
			require.Zero(t, r.Groups["g"].Queue.Current)
		})
	}
}

func TestQueueIsRefusedWhereItCannotWork(t *testing.T) {
	for text, want := range map[string]string{
		"groups: {g: {node_limit: 1, queue: 5}}":                   `f.yaml:1:36: group "g" has a queue, but these nodes have no request queue: use profile "3.11"`,
		"steps: [{at: 1s, put_group: g, node_limit: 1, queue: 5}]": `use profile "3.11"`,
		"remotes: {far: {groups: {g: {node_limit: 1, queue: 5}}}}": `use profile "3.11"`,
		queuedGroup + "switches: {acquire: rollback}":              "remove the switch or the queue",
	} {
		f, err := scenario.Parse("f.yaml", []byte(text))
		require.NoError(t, err)
		_, err = world.Run(f, world.Options{})
		require.ErrorContains(t, err, want)
	}

	requirePassed(t, `
groups: {g: {node_limit: 1, queue: none}}
steps:
  - {at: 1s, put_group: g, queue: 5, expect: [400, error.reason == "queue is not a valid object in WorkloadGroup"]}
  - {at: 2s, put_group: g, node_limit: 2, queue: none, expect: 200}
`)
}

func TestQueueBesideASharedLimitGetsAWarning(t *testing.T) {
	r := run(t, "profile: \"3.11\"\ngroups: {g: {node_limit: 1, shared_limit: 1, queue: 5}}\nsteps: [{at: 1s, search: a, group: g}]")
	require.Len(t, r.Warnings, 1)
	require.Contains(t, r.Warnings[0].Message, "a shared_limit turns the queue off")
}

func TestProfile311TakesTheExpectationsOf310UnlessItHasItsOwn(t *testing.T) {
	under311 := func(o *world.Options) { o.Profile = wlm.Profile311 }
	const file = "profile: reviewed\nsteps: [{at: 1s, search: a}]\nexpect: [a == 500]\n"
	require.Equal(t, check.Passed, run(t, file+"under: {3.10: [a == 200]}", under311).Verdict)
	require.Equal(t, check.Failed, run(t, file+"under: {3.10: [a == 200], 3.11: [a == 429]}", under311).Verdict)
}

func TestWaitedCoversARemoteClusterAndAClientThatLeft(t *testing.T) {
	const file = queuedGroup + `
cluster: {nodes: 1, latency: 0s}
remotes:
  far: {cluster: {nodes: 1}, groups: {guests: {node_limit: 1, queue: 2}}, rules: {logs: {group: guests, indices: [logs]}}}
steps:
  - {at: 12s, search: a, index: "far:logs", takes: 2s}
  - {at: 12500ms, search: b, index: "far:logs", takes: 1s, expect: 1.4s < waited < 1.6s}
  - {at: 20s, search: long, group: g, takes: 5s}
  - {at: 21s, search: leaves, group: g}
  - {at: 22s, end: leaves}
  - {at: 23s, expect: 999ms < leaves.waited < 1001ms}
`
	requirePassed(t, file)
	r := run(t, file+`  - {at: 30s, search: items, searches: 2, index: "far:logs", expect: "items[1].waited == 0s"}`)
	require.Equal(t, check.Inconclusive, r.Verdict)
}

func TestExplanationsOfAQueueClaimOnlyWhatIsKnown(t *testing.T) {
	for _, row := range []struct{ file, want, never string }{
		{`
cluster: {coordinators: 1}
load: {l: {group: g, burst: 4, takes: 100ms, from: 1s}}
steps: [{at: 1050ms, link: [c1, rest], loss: 1, for: 10s}]`, "A fault began during all of them", "these 429s"},
		{`
cluster: {nodes: 1, latency: 0s}
load: {l: {group: g, rate: 20/s, for: 5s, takes: 100ms}}
steps: [{at: 1s, delay: wlm.dequeued, node: all, by: 200ms, for: 2s}]`, "the request queue was full", "The throttle still counted them"},
		{`
cluster: {nodes: 1, latency: 0s}
load: {a: {user: a, group: g, burst: 601, from: 1s, takes: 10ms}, b: {user: b, group: g, burst: 500, from: 1s, takes: 10ms}}
steps: [{at: 0s, put_group: g, by: username, queue: 600}]`, "together had the 1000 waiters", "the request queue was full"},
	} {
		explained := fmt.Sprint(requirePassed(t, queuedGroup+row.file).Timeline.Explanations)
		require.Contains(t, explained, row.want)
		require.NotContains(t, explained, row.never)
	}
}

func TestNoteOnImpatienceUsesTheShorterTimeout(t *testing.T) {
	r := requirePassed(t, queuedGroup+`
cluster: {nodes: 1, latency: 0s}
load: {app: {group: g, rate: 20/s, for: 5s, takes: 300ms, cancel_after: 1s, retry: {attempts: 2, timeout: 30s}}}`)
	require.Contains(t, fmt.Sprint(r.Notes), "leave after 1s")
}

func TestWaitsCoverAllAdmittedAttemptsSoFar(t *testing.T) {
	requirePassed(t, `
profile: "3.11"
cluster: {nodes: 1, latency: 0s, indices: {logs: {shards: 1}}}
groups: {g: {node_limit: 1, queue: 1}}
load: {app: {group: g, every: 1s, for: 40s, takes: 10ms}}
steps:
  - {at: 4500ms, search: long, group: g, takes: 3s}
  - {at: 7s, expect: [load.app.wait.max > 1.9s, load.app.from(5s).wait.max > 1.9s, load.app.until(5s).wait.max == 0s]}
expect:
  - load.app.queued == 1 and load.app.throttled == 2
  - load.app.wait.p95 == 0s and 2.4s < load.app.wait.max < 2.6s
`)
}

func TestStepReadsWaitsThatAreOver(t *testing.T) {
	requirePassed(t, `
profile: "3.11"
cluster: {nodes: 1, latency: 0s, indices: {logs: {shards: 1}}}
groups: {g: {node_limit: 1, queue: 5}}
load: {app: {group: g, burst: 4, takes: 1s}}
steps: [{at: 10s, expect: [2.99s < load.app.wait.max < 3.01s, 1.49s < load.app.wait.mean < 1.51s]}]
`)
}

// Of the load's 40 attempts, 30 come before the group has a limit. The last ten wait for 0s to 9s.
func TestWaitsCoverAttemptsThatNoLimitHasMet(t *testing.T) {
	r := requirePassed(t, `
profile: "3.11"
cluster: {nodes: 1, latency: 0s, indices: {logs: {shards: 1}}}
groups: {g: {}}
load: {app: {group: g, burst: 10, every: 2s, for: 8s, takes: 1s}}
steps:
  - {at: 5500ms, put_group: g, node_limit: 1, queue: 20}
  - {at: 6500ms, expect: [load.app.wait.median == 0s, 499ms < load.app.wait.max < 501ms]}
expect:
  - load.app.wait.median == 0s and 1.12s < load.app.wait.mean < 1.13s
  - 4.49s < load.app.from(6s).wait.mean < 4.51s
`)
	require.Equal(t, 40, r.Loads["app"].WaitAttempts)
}

func TestNoteOnImpatienceCoversAShortOverload(t *testing.T) {
	r := run(t, `
profile: "3.11"
cluster: {nodes: 1, latency: 0s, indices: {logs: {shards: 1}}}
groups: {g: {node_limit: 1, queue: 20}}
load: {app: {group: g, every: 1s, for: 200s, takes: 10ms, cancel_after: 2s}}
steps: [{at: 4500ms, search: long, group: g, takes: 5s}]`)
	require.Zero(t, r.Loads["app"].Wait.P95)
	require.Contains(t, fmt.Sprint(r.Notes), "leave after 2s")
}

func TestWaitsOfOnlyThrottledSearchesAreMissing(t *testing.T) {
	const file = `
profile: "3.11"
cluster: {nodes: 1, latency: 0s}
groups: {g: {node_limit: 1, queue: 1}}
load:
  first: {group: g, burst: 2, takes: 1s}
  late:  {group: g, burst: 1, from: 500ms}
`
	require.Equal(t, check.Inconclusive, judgedBy(t, file, "load.late.wait.max < 1s").Verdict)
	require.Equal(t, check.Passed, judgedBy(t, file, "load.first.wait.max < 9s").Verdict)
}
