package world_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/internal/report/progresstext"
	"github.com/wlmsim/wlmsim/sim/internal/sizing/fastmodel"
	"github.com/wlmsim/wlmsim/sim/internal/world"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// groupsMet has an entry for each group and limit that a load met, and for each idle group.
func groupsMet(r *result.Result) (all []string) {
	for _, l := range r.LoadDetails {
		for _, m := range l.Met {
			all = append(all, fmt.Sprintf("%s %d/%d %s", l.Name, m.WouldThrottle, m.Attempts, m.Description))
		}
	}
	for _, g := range r.IdleGroups {
		all = append(all, "idle "+g.Description)
	}
	return all
}

func TestLoadsShowTheGroupAndLimitThatTheyMet(t *testing.T) {
	testenv.Slow(t)
	for name, row := range map[string]struct {
		file string
		want []string
	}{
		"file order, and a load that misses the rule": {`groups: {g: {node_limit: 1}}
rules: {r: {group: g, users: [alice]}}
load: {z: {user: alice, index: logs, burst: 5}, a: {user: bob, index: logs, burst: 2}}`, []string{"z 0/5 g: 1 per node", "a 0/2 no group"}},
		"rules that tie": {`users: {alice: [x, y]}
groups: {g: {node_limit: 1}, h: {shared_limit: 2}, open: {}}
rules: {a: {group: g, roles: [x]}, b: {group: h, roles: [y]}}
load: {a: {user: alice, index: logs, burst: 5}}`, []string{"a 0/5 no group", "idle g: 1 per node", "idle h: 2 shared"}},
		"a typo, a new limit, and a group that only a step joins": {`groups: {g: {node_limit: 5}, other: {node_limit: 1}}
load: {a: {group: g, every: 1s, for: 3s}}
steps: [{at: 500ms, put_group: gg, node_limit: 1}, {at: 1500ms, put_group: g, node_limit: none}, {at: 1s, search: s, group: other}]`,
			[]string{"a 0/2 g: 5 per node", "a 0/1 g: no limit", "idle gg: 1 per node"}},
		"monitored items of a multi-search": {`groups: {g: {node_limit: 1, resiliency_mode: monitor}}
load: {a: {group: g, via: d1, burst: 1, searches: 8}}`, []string{"a 7/8 g: 1 per node, monitored"}},
		"a profile in which monitor throttles": {`profile: submitted
groups: {g: {node_limit: 1, resiliency_mode: monitor}}
load: {a: {group: g, via: d1, burst: 2}}`, []string{"a 0/2 g: 1 per node"}},
		"no user": {`groups: {g: {node_limit: 1, shared_limit: 2, by: username}}
load: {a: {group: g, burst: 2}}`, []string{"a 0/2 g: 1 per node + 2 shared, by username, not applied"}},
		"retries": {`groups: {g: {node_limit: 1}}
load: {a: {group: g, via: d1, burst: 2, retry: {attempts: 2, wait: 1s}}}`, []string{"a 0/3 g: 1 per node"}},
		"a remote cluster": {`cluster: {managers: 1, data: 1}
remotes: {far: {groups: {g: {node_limit: 1}}, rules: {r: {group: g, indices: [logs]}}}}
load: {a: {index: "far:logs", burst: 2}}`, []string{"a 0/2 no group", "a 0/2 far-g: 1 per node"}},
		"limits that are gone": {`groups: {g: {node_limit: 1}, h: {node_limit: 2}}
load: {a: {from: 2s, burst: 1}}
steps: [{at: 1s, put_group: g, node_limit: none}, {at: 1s, delete_group: h}]`, []string{"a 0/1 no group"}},
	} {
		require.Equal(t, row.want, groupsMet(run(t, row.file)), name)
	}
}

func periodsOf(r *result.Result) (all []string) {
	for _, p := range r.Timeline.Periods {
		all = append(all, fmt.Sprintf("%.0f %s: %d+%d", p.From, p.Description, p.Searches.Sent, p.InFlight))
	}
	return all
}

func TestTimelineHasAPeriodBetweenChanges(t *testing.T) {
	testenv.Slow(t)
	const steady = "load: {a: {via: d1, every: 1s, for: 8s}}\n"
	for file, want := range map[string][]string{
		steady + "steps: [{at: 20s, crash: d2, for: 2s}]":                                                                      {"0 start: 8+0", "8 load \"a\" ends: 0+0", "20 crash of d2: 0+0"},
		steady + "steps: [{at: 2s, leave: d2, for: 3s}]":                                                                       {"0 start: 2+0", "2 d2 away: 3+0", `5 end of "d2 away": 3+0`},
		steady + "steps: [{at: 2s, leave: d2}, {at: 4s, join: d4}]":                                                            {"0 start: 2+0", "2 d2 away: 2+0", "4 join d4; ongoing: d2 away: 4+0"},
		steady + "steps: [{at: 0s, put_group: g, resource_limits: {cpu: 1}}, {at: 3s, put_group: h}, {at: 1s, get_groups: x}]": {"0 put_group g cpu=1: 3+0", "3 put_group h (status 400): 5+0"},
		"load: {a: {burst: 3, via: d1, takes: 5s}}\nsteps: [{at: 1s, crash: d2}]":                                              {"0 start: 3+0", "1 crash of d2: 0+3"},
		"load: {a: {ramp: [{to: 0/s, for: 1s}, {to: 0.003/s, for: 3s}]}}\nsteps: [{at: 3s, crash: d1}]":                        {`0 load "a": 0/s: 0+0`, `1 load "a": 0/s to 0.002/s: 0+0`, `3 crash of d1; load "a": 0.002/s to 0.003/s: 0+0`},
	} {
		require.Equal(t, want, periodsOf(run(t, file)), file)
	}
}

func TestPeriodSeparatesNewChangesFromOngoingFaults(t *testing.T) {
	r := run(t, `cluster: {failure_detection: opensearch, managers: 1, data: 5}
load: {a: {via: m1, every: 1s, for: 6s}}
steps:
  - {at: 1s, pause: d1}
  - {at: 1s, delay: disk, node: d2, by: 1ms, allow_no_effect: true}
  - {at: 1s, crash: d3}
  - {at: 1s, delay: shards, node: d4, by: 1ms, allow_no_effect: true}
  - {at: 2s, crash: d5, for: 2s}`)
	const ongoing = "; ongoing: d1 paused; disk of d2 slow; crash of d3; 1 more change"
	require.Equal(t, []string{
		"start", "d1 paused; disk of d2 slow; crash of d3; 1 more change", "crash of d5" + ongoing, `end of "crash of d5"` + ongoing,
	}, labelsOf(r)[:4])
}

func TestHoldIsNotOngoingAfterItsNodeHasCrashed(t *testing.T) {
	for _, heldFrom := range []string{"1s", "2s"} {
		r := run(t, `cluster: {failure_detection: opensearch, managers: 1, data: 1, coordinators: 1}
load: {a: {via: m1, every: 1s, for: 6s}}
steps:
  - {at: `+heldFrom+`, delay: applier.received, node: c1, allow_no_effect: true}
  - {at: 1s, delay: disk, node: c1, by: 1ms, allow_no_effect: true}
  - {at: 2s, crash: c1, for: 2s}`)
		require.Equal(t, `end of "crash of c1"; ongoing: disk of c1 slow`, labelsOf(r)[3], heldFrom)
	}
}

func TestHoldEndsInTheTimelineWhenItsNodeGoesDown(t *testing.T) {
	for outage, label := range map[string]string{"crash": "crash of c1", "leave": "c1 away"} {
		r := run(t, `cluster: {failure_detection: opensearch, managers: 1, data: 1, coordinators: 1}
groups: {g: {node_limit: 1}}
load: {a: {via: m1, group: g, every: 1s, for: 10s, takes: 1ms}}
steps:
  - {at: 1s, id: held, delay: coordinator.state_read, node: c1, allow_no_effect: true, for: 6s}
  - {at: 2s, `+outage+`: c1, for: 2s}
  - {at: 2900ms, search: s, group: g, via: m1, takes: 500ms}
expect:
  - load.a.during(held).sent == 6`)
		require.Equal(t, check.Passed, r.Verdict, outage)
		require.InDelta(t, 2, r.Timeline.Changes[0].To, 1, outage) // A node needs some time to leave.
		require.InDelta(t, 4, r.Timeline.Periods[len(r.Timeline.Periods)-1].From, 1, outage)
		require.Equal(t, label, r.Timeline.Explanations[0].After)
	}
}

func TestUpdateThatLostItsConnectionIsNotSaidToHaveAResponse(t *testing.T) {
	r := run(t, `cluster: {failure_detection: opensearch, managers: 1, data: 1, coordinators: 2}
load: {a: {via: c2, every: 1s, for: 6s}}
steps:
  - {at: 1s, delay: applier.published, node: c1, allow_no_effect: true}
  - {at: 1s, put_group: g, node_limit: 1, via: c1, allow_no_effect: true}
  - {at: 3s, crash: c1, for: 2s}`)
	require.Contains(t, labelsOf(r)[1], "put_group g node_limit=1 sent, ended after 2s (no response)")
}

func TestPartitionOfThreeSidesSeparatesItsCuts(t *testing.T) {
	r := run(t, `cluster: {failure_detection: opensearch, managers: 1, data: 1, coordinators: 2}
steps: [{at: 1s, link: [c1, c2, rest], loss: 1, for: 1s, allow_no_effect: true}]`)
	require.Regexp(t, `^partition c1 \| c2 and c1 \| .* and c2 \| `, r.Timeline.Changes[0].Description)
}

func TestPauseOfANodeThatHasJustRestartedIsOngoing(t *testing.T) {
	r := run(t, `cluster: {failure_detection: opensearch, managers: 1, data: 1, coordinators: 1}
load: {a: {via: m1, every: 1s, for: 10s}}
steps:
  - {at: 2s, crash: c1, id: x}
  - {at: 2s, end: x}
  - {at: 2s, pause: c1, for: 5s}
  - {at: 4s, delay: disk, node: d1, by: 1ms, for: 1s, allow_no_effect: true}`)
	require.Contains(t, labelsOf(r), "disk of d1 slow; ongoing: c1 paused")
}

func TestFaultThatEndsWithinAMergedPeriodIsNotOngoing(t *testing.T) {
	r := run(t, `cluster: {failure_detection: opensearch, managers: 1, data: 2}
load: {a: {via: m1, every: 1s, for: 20s}}
steps:
  - {at: 1s, delay: disk, node: d1, by: 1ms, for: 6500ms, allow_no_effect: true}
  - {at: 2s, put_group: g, node_limit: 1, every: 200ms, times: 80}`)
	end := r.Timeline.Changes[0].To
	for _, p := range r.Timeline.Periods {
		ongoing := p.From > 1 && p.To <= end
		require.Equal(t, ongoing, strings.Contains(p.Description, "ongoing: disk of d1 slow"), "%+v", p)
	}
}

func TestBurstThatStaysBelowItsLimitShowsItsPeak(t *testing.T) {
	r := run(t, "groups: {g: {node_limit: 5}}\nload: {a: {group: g, burst: 15, takes: 1s}}") // over six nodes
	require.Equal(t, 3, r.LoadDetails[0].Met[0].Peak)
}

func TestOneLeaveIsOneFault(t *testing.T) {
	r := run(t, "steps: [{at: 2s, leave: d2, for: 3s}, {at: 9s, search: s}]")
	require.Equal(t, []result.Change{{From: 2, To: 5, Description: "d2 away"}}, r.Timeline.Changes)
}

func TestTimelineMergesRepeatedChangesFirst(t *testing.T) {
	testenv.Slow(t)
	r := run(t, `load: {a: {via: d1, every: 100ms, for: 12s}}
steps: [{at: 1s, put_group: g, node_limit: 1, every: 100ms, times: 110}, {at: 5030ms, crash: d3, for: 20ms}]`)
	require.LessOrEqual(t, len(r.Timeline.Periods), 12)
	require.Contains(t, periodsOf(r), "5 crash of d3: 0+0")
	require.Contains(t, r.Timeline.Periods[1].Description, "several periods merged: put_group g node_limit=1 (12 requests)")
	require.Equal(t, 111, len(r.Timeline.Changes)+r.Timeline.MoreChanges)
}

// A search is sent every 100 ms, and its node is down from 1.99 s to 3.99 s.
func TestExpectationsOnAPeriod(t *testing.T) {
	r := run(t, `load: {a: {via: d2, every: 100ms, for: 10s, searches: 2}}
steps:
  - {at: 1990ms, crash: d2, for: 2s, id: first}
  - {at: 1050ms, expect: load.a.from(500ms).sent >= 12 and load.a.from(5s).sent == 0}
expect:
  - load.a.until(1s).sent == 20 and load.a.until(1s).served == 20
  - load.a.from(1s).until(1500ms).sent == 10
  - load.a.during(first).sent == 40 and load.a.during(first).failed == 40
  - load.a.during(first).from(3s).sent == 20
  - load.a.from(0s).latency.p95 == load.a.latency.p95 and load.a.from(0s).attempts == load.a.attempts
  - all([load.a], .from(9s).sent == 20)
  - load.a.from(9s).latency_all.median < 100ms
`)
	holds(t, r)
	require.Empty(t, r.Warnings)

	r = run(t, "load: {a: {burst: 1}}\nexpect: [load.a.from(1m30s).failed == 0]")
	require.Equal(t, check.Inconclusive, r.Verdict)
	require.Contains(t, r.Summary, "load.a.from(1m30s) has sent no searches")
}

func TestRampIsTheSameInTheFastModel(t *testing.T) {
	const file = `cluster: {latency: 1ms, indices: {logs: {takes: 200ms}}}
groups: {g: {node_limit: 4}}
load: {a: {group: g, via: d1, ramp: [{to: 40/s, for: 8s}]}}
expect: [load.a.until(1s).throttled == 0, load.a.from(6s).throttled_share > 20%]`
	full := run(t, file)
	require.Len(t, full.Timeline.Periods, 6)
	holds(t, full)
	f, err := scenario.Parse("ramp.yaml", []byte(file))
	require.NoError(t, err)
	fast, err := fastmodel.Run(f, 0)
	require.NoError(t, err)
	require.Equal(t, []int{full.Searches.Sent, full.Searches.Refused}, []int{fast.Searches.Sent, fast.Searches.Refused})
}

func TestProgressSaysWhatTheRunWaitsFor(t *testing.T) {
	var lines []string
	run(t, "load: {a: {every: 1s, for: 2s, takes: 5s}}", func(o *world.Options) { o.Progress = func(r progresstext.Report) { lines = append(lines, r.String()) } })
	require.Contains(t, lines, "at 1s of the scenario, waiting for the last step or load to end at 2s")
	require.Contains(t, lines, "at 3s of the scenario, waiting for 2 searches of load a that take 5s", strings.Join(lines, "\n"))
}

func TestDefaultGroupLosesNoCounters(t *testing.T) {
	require.Empty(t, run(t, "steps: [{at: 1s, search: a}]\nexpect: [stats.DEFAULT_WORKLOAD_GROUP.total_completions > 0]").Warnings)
}

func TestSearchThatAResourceLimitRejectedIsNotSaidToHaveBeenLetPast(t *testing.T) {
	text := reportOf(t, `cluster: {managers: 1, data: 1, indices: {logs: {shards: 1, cpu: 0.9}}, processors: 2}
groups: {heavy: {node_limit: 50, resource_limits: {cpu: 0.2}}}
load: {web: {group: heavy, every: 500ms, for: 5s, takes: 2s, via: d1}}`)
	text = strings.Join(strings.Fields(text), " ")
	require.Contains(t, text, "heavy: 50 per node, not applied")
	require.Contains(t, text, "not checked against its group's concurrency limit. For example, a resource limit had already rejected it")
}

func TestTimelineClaimsNoLeadershipTransfer(t *testing.T) {
	r := run(t, `load: {a: {via: d1, every: 1s, for: 6s}}
steps:
  - {at: 1s, lead: m1}
  - {at: 2s, crash: m2, for: 2s}
  - {at: 3s, lead: m2, allow_no_effect: true}
  - {at: 5s, lead: any, allow_no_effect: true}`)
	labels := labelsOf(r)
	require.Contains(t, labels, "request to make m1 the leader")
	require.Contains(t, labels, "request to make m2 the leader; ongoing: crash of m2")
	require.Contains(t, labels, "request for another leader")
}

func TestOutageEndsInTheTimelineWhenANodeWithItsNameIsBack(t *testing.T) {
	testenv.Slow(t)
	const endOfLoad = 0
	for _, row := range []struct {
		name, steps string
		wantEnd     float64 // of the first outage
	}{
		{"crash, then join", "{at: 3s, crash: d2}, {at: 15s, join: d2, expect: 200}", 15},
		{"leave, then join", "{at: 3s, leave: d2}, {at: 15s, join: d2, expect: 200}", 15},
		{"join before the step ends", "{at: 3s, crash: d2, for: 20s}, {at: 15s, join: d2, expect: 200}", 15},
		{"second join", "{at: 3s, crash: d2}, {at: 15s, join: d2}, {at: 18s, leave: d2}, {at: 25s, join: d2}", 15},
		{"restart of a node that crashed while joining", "{at: 3s, crash: d2}, {at: 15s, join: d2}, {at: 15s, crash: d2, for: 5s}", 20},
		{"restart of a node that crashed while leaving", "{at: 3s, leave: d2}, {at: 3s, crash: d2, for: 5s}", 8},
		{"join of another name", "{at: 3s, crash: d2}, {at: 15s, join: d3, expect: 200}", endOfLoad},
		{"failed join", "{at: 3s, crash: d2}, {at: 15s, join: d2, expect: 503}, {at: 15s, crash: d2}", endOfLoad},
	} {
		for _, detection := range []string{"fast", "opensearch"} {
			t.Run(row.name+", "+detection, func(t *testing.T) {
				r := run(t, "cluster: {managers: 1, data: 2, failure_detection: "+detection+"}\n"+
					"load: {a: {via: d1, every: 1s, for: 30s}}\nsteps: ["+row.steps+"]")
				outage, labels := r.Timeline.Changes[0], labelsOf(r)
				if row.wantEnd == endOfLoad {
					require.GreaterOrEqual(t, outage.To, 29.0)
					require.Contains(t, labels[len(labels)-1], "crash of d2")
					return
				}
				require.InDelta(t, row.wantEnd+1, outage.To, 1, labels)
				require.NotContains(t, labels[len(labels)-1], "ongoing", labels)
			})
		}
	}
}
