package world_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/result"
)

// holds requires that every check passed.
func holds(t *testing.T, r *result.Result) {
	t.Helper()
	for _, c := range r.Checks {
		if c.Verdict == check.Failed || c.Verdict == check.Inconclusive {
			t.Errorf("%s: %s: %s", c.Name, c.Verdict, c.Message)
		}
	}
	require.Equal(t, check.Passed, r.Verdict)
}

// Each scenario tests one kind of step.
func TestEveryKindOfStep(t *testing.T) {
	testenv.Slow(t)
	for name, text := range map[string]string{
		"a group is created, updated and deleted": `
steps:
  - {at: 1s, get_groups: none, via: d1, expect: [200, len(groups) == 0]}
  - {at: 2s, put_group: g, via: d1, expect: 200}
  - {at: 3s, get_groups: one, via: m2, expect: "groups == [g]"}
  - {at: 4s, put_group: g, node_limit: 1, via: m3, expect: 200}
  - {at: 5s, search: first, group: g, via: d2, takes: 1s, expect: [200, permit]}
  - {at: 5s, search: second, group: g, via: d2, expect: [429, error.type == "rejected_execution_exception"]}
  - {at: 7s, put_group: g, node_limit: none, expect: 200}
  - {at: 8s, search: third, group: g, via: d2, expect: [200, not permit]}
  - {at: 9s, delete_group: g, via: d3, expect: 200}
  - {at: 10s, delete_group: g, via: d3, expect: 404}
  - {at: 10s, get_groups: last, local: true, via: d1, expect: len(groups) == 0}
  - {at: 11s, put_group: g, resiliency_mode: soft, via: leader, expect: 200}
expect:
  - outcomes.d2.g.throttled == 1 and outcomes.d2.completed == 2
`,
		"stats, settings, rules and indices": `
cluster: {indices: {logs: {}, more: {shards: 4, takes: 1ms}}}
groups: {late: {node_limit: 1}}
steps:
  - {at: 2s, put_rule: all, group: late, users: [alice], expect: 200}
  - {at: 10s, search: first, user: alice, index: logs, takes: 1s, expect: [200, permit]}
  - {at: 10s, search: second, user: alice, index: logs, expect: 429}
  - {at: 12s, get_stats: late, expect: total_throttled == 1}
  - {at: 12s, get_stats: late, via: d1, expect: [200, total_throttled == 0]}
  - {at: 13s, delete_rule: all, expect: 200}
  - {at: 20s, search: third, user: alice, index: logs, expect: [200, not permit]}
  - {at: 22s, put_settings: {wlm.workload_group.mode: monitor_only}, expect: 200}
  - {at: 23s, put_group: late, resource_limits: {memory: 0.2}, expect: 500}
  - {at: 24s, search: wide, index: more, expect: [200, shards.total == 4]}
  - {at: 25s, delete_index: more, expect: 200}
  - {at: 26s, search: lost, index: more, expect: [404, error.type == "index_not_found_exception"]}
`,
		"a shard that a lagging node does not know yet is a failure": `
cluster: {data: 2}
steps:
  - {at: 1s, delay: applier.received, node: d2, for: 5s}
  - {at: 2s, create_index: fresh, shards: 2}
  - {at: 3s, search: partial, index: fresh, via: d1, expect: [200, shards.failed == 1]}
  - {at: 3s, search: whole, index: fresh, via: d1, allow_partial: false, expect: 'error.reason == "Partial shards failure"'}
`,
		"the clients of a write and of a multi-search disconnect": `
groups: {g: {node_limit: 2}}
steps:
  - {at: 1s, delay: cluster.proposed, node: all, for: 2s}
  - {at: 1s, put_group: dropped, id: write, via: leader, expect: status == 0}
  - {at: 1s, put_group: kept, via: leader, expect: 200}
  - {at: 1s, search: several, group: g, searches: 2, takes: 1m, expect: status == 0}
  - {at: 2s, end: write}
  - {at: 2s, end: several}
  - {at: 5s, get_groups: seen, expect: "groups == [g, kept]"}
  - {at: 5s, search: next, group: g, expect: 200}
expect:
  - outcomes.m1.g.cancelled == 2
`,
		"a node crashes at the moment it starts to join": `
steps:
  - {at: 1s, join: d4, expect: status == 503}
  - {at: 1s, crash: d4, for: 1s}
  - {at: 20s, search: later, via: d4, expect: 200}
`,
		"the client of a search disconnects": `
groups: {late: {node_limit: 1}}
steps:
  - {at: 1s, search: first, group: late, takes: 1m, expect: [0, took < 3s]}
  - {at: 2s, expect: [permits.m1.late.held == 1, first.status == 0]}
  - {at: 3s, end: first}
  - {at: 4s, search: second, group: late, expect: 200}
  - {at: 5s, search: unread, group: late, unread: true, expect: 0}
expect:
  - outcomes.m1.cancelled == 1 and outcomes.m1.completed == 2
`,
		"the pages of a scroll": `
switches: {scroll: charged}
groups: {late: {node_limit: 1}}
steps:
  - {at: 1s, search: first, group: late, scroll: 1m, size: 2, via: d1, expect: [200, permit]}
  - {at: 2s, search: second, group: late, page_of: first, via: d2, expect: [200, permit, node == d2]}
  - {at: 3s, search: other, group: late, via: d2, takes: 3s}
  - {at: 4s, search: third, group: late, page_of: first, via: d2, expect: 429}
  - {at: 5s, search: free, page_of: first, via: d2, expect: [200, not permit]}
  - {at: 5s, search: again, group: late, page_of: first, via: d1, expect: 200}
expect:
  - again.shards.successful > 0 and first.shards.total == again.shards.total
`,
		"a point in time": `
switches: {scroll: charged}
groups: {late: {node_limit: 1}}
steps:
  - {at: 1s, search: holder, group: late, via: d1, takes: 5s}
  - {at: 2s, open_pit: point, index: logs, keep_alive: 1m, via: d1, expect: [200, successful, node == d1]}
  - {at: 3s, search: full, group: late, pit: point, via: d1, expect: 429}
  - {at: 3s, search: elsewhere, group: late, pit: point, via: d2, expect: [200, permit, shards.successful > 0]}
  - {at: 4s, end: point, via: d2, expect: [200, successful]}
  - {at: 5s, search: over, group: late, pit: point, via: d2, expect: [404, not permit]}
  - {at: 6s, end: point, expect: [200, successful]}
  - {at: 10s, open_pit: short, keep_alive: 2s, expect: successful}
  - {at: 11s, search: renews, pit: short, expect: 200}
  - {at: 20s, search: expired, pit: short, expect: 404}
expect:
  - elsewhere.shards.total == holder.shards.total
  - outcomes.d2.failed == 1
`,
		"a point in time while a data node is down": `
cluster: {managers: 1, data: 2, indices: {logs: {shards: 4}}}
steps:
  - {at: 1s, crash: d2, for: 1m}
  - {at: 40s, open_pit: half, index: logs, keep_alive: 10m, via: d1, expect: [200, not successful]}
  - {at: 41s, search: found, pit: half, via: d1, expect: [200, shards.total == 2, shards.failed == 0]}
  - {at: 42s, open_pit: down, keep_alive: 1m, via: d2, expect: [0, not successful]}
  - {at: 43s, end: half, expect: [200, successful]}
`,
		"a multi-search": `
groups: {late: {node_limit: 1}}
steps:
  - {at: 1s, search: one, searches: 3, max_concurrent: 1, group: late, takes: 1s, expect: [200, "all(items, .status == 200)", took > 3s]}
  - {at: 10s, search: three, searches: 3, group: late, index: logs, via: d1, takes: 1s, expect: [200, "count(items, .status == 429) == 2"]}
expect:
  - three.items[0].node == d1 and three.items[2].took == three.took
  - outcomes.m1.completed == 3 and outcomes.d1.throttled == 2
`,
		"a multi-search of a node that crashes": `
steps:
  - {at: 1s, search: lost, searches: 2, via: d1, takes: 5s, expect: [0, len(items) == 2, 'items[1].error.reason == "connection reset"']}
  - {at: 2s, crash: d1, for: 5s}
  - {at: 3s, search: refused, searches: 2, via: d1, expect: [0, 'items[0].error.reason == "connection refused"']}
`,
		"a partition cuts a minority off": `
steps:
  - {at: 10s, link: [[m1, d1], rest], loss: 1, for: 30s}
  - {at: 25s, put_group: a, via: m2, expect: 200}
  - {at: 26s, expect: state.m1.version < state.m2.version}
  - {at: 27s, put_group: b, via: d1, expect: "status in [200, 503]"}
expect:
  - state.m1.version == state.m2.version
`,
		"an answer waits for the end of a cut": `
cluster: {data: 2}
steps:
  - {at: 1s, search: cut, via: d2, takes: 500ms, expect: [200, took > 12s, took < 20s]}
  - {at: 1200ms, link: [d2, rest], loss: 1, one_way: true, for: 12s}
`,
		"a request is lost with its stream over a cut": `
cluster: {data: 2, latency: 100ms}
steps:
  - {at: 1s, search: cut, via: d2, expect: [503, "shards.failed_nodes == [d1]"]}
  - {at: 1150ms, link: [d2, rest], loss: 1, one_way: true, for: 14s}
`,
		"the first message after a partition opens a new connection": `
cluster: {managers: 1, data: 1, latency: 10ms, indices: {logs: {takes: 0s}}}
steps:
  - {at: 1s, search: first, expect: took == 40ms}
  - {at: 2s, link: [m1, rest], loss: 1, for: 10ms}
  - {at: 3s, search: after, expect: took == 80ms}
  - {at: 4s, search: next, expect: took == 40ms}
`,
		"a link is slow in one direction": `
cluster: {latency: 1ms}
steps:
  - {at: 1s, search: before, expect: took < 100ms}
  - {at: 2s, link: [m1, [d1, d2, d3]], latency: 300ms, one_way: true, for: 10s}
  - {at: 3s, search: during, expect: took > 300ms}
  - {at: 20s, search: after, expect: took < 100ms}
`,
		"a node crashes and comes back": `
steps:
  - {at: 1s, search: lost, via: d2, takes: 30s, expect: [0, error.reason == "connection reset", took < 2s]}
  - {at: 2s, crash: d2, for: 10s}
  - {at: 3s, search: refused, via: d2, expect: [0, error.reason == "connection refused"]}
  - {at: 4s, put_group: a, expect: [200, took < 5s]}
  - {at: 20s, search: back, via: d2, expect: 200}
  - {at: 20s, expect: state.d2.version == state.m1.version}
`,
		"a manager loses its disk": `
steps:
  - {at: 1s, put_group: a}
  - {at: 2s, crash: m2, for: 5s, disk: lost}
  - {at: 30s, get_groups: read, local: true, via: m2, expect: "groups == [a]"}
`,
		"all nodes crash, one returns at a new address": `
steps:
  - {at: 1s, put_group: a}
  - {at: 5s, crash: d1, for: 5s, new_address: true}
  - {at: 20s, crash: all}
expect:
  - state.d1.version == state.m1.version and state.d1.members == 6
`,
		"the leader crashes during a write": `
steps:
  - {at: 1s, delay: applier.notify, node: all, by: 2s}
  - {at: 10s, put_group: a, via: d1, expect: [503, error.reason contains "outcome unknown"]}
  - {at: 11s, crash: leader, for: 10s}
`,
		"a node leaves and returns": `
steps:
  - {at: 1s, leave: d3, for: 60s}
  - {at: 60s, expect: state.m1.members == 5}
  - {at: 120s, expect: [state.m1.members == 6, state.d3.version == state.m1.version]}
`,
		"a node leaves and does not return": `
steps:
  - {at: 1s, leave: leader}
  - {at: 30s, search: last, via: d1, expect: 200}
`,
		"nodes join": `
steps:
  - {at: 1s, join: d4, expect: 200}
  - {at: 1s, join: d1, expect: 409}
  - {at: 2s, join: m4, expect: 200}
expect:
  - state.m1.members == 8
`,
		"the leadership moves": `
steps:
  - {at: 5s, lead: m3}
  - {at: 8s, expect: state.d1.leader == m3}
  - {at: 9s, lead: m2}
  - {at: 12s, expect: state.d1.leader == m2}
  - {at: 13s, lead: any}
expect:
  - state.d1.leader != m2
`,
		"a disk is slow": `
steps:
  - {at: 5s, delay: disk, node: leader, by: 1s..2s, for: 10s}
  - {at: 6s, put_group: a, expect: [200, took > 1s]}
`,
		"a disk is full": `
steps:
  - {at: 5s, fail: disk, node: d2, for: 20s}
  - {at: 6s, put_group: a, expect: 200}
  - {at: 60s, expect: state.d2.version == state.m1.version}
`,
		"a disk is full on a manager that came back by a snapshot": `
cluster: {data: 1, snapshot_threshold: 20}
groups: {a: {}}
steps:
  - {at: 10s, crash: m3, for: 14s, disk: lost}
  - {at: 51s, fail: disk, node: m3, for: 4s}
  - {at: 53s, put_group: a, resource_limits: {memory: 0.2}, via: d1, expect: 200}
expect:
  - state.m3.version == state.m1.version
`,
		"a snapshot comes late to a manager that has a newer one": `
cluster: {snapshot_threshold: 20}
groups: {a: {}, b: {}, c: {}}
rules: {analysts: {group: a, roles: [analyst]}}
steps:
  - {at: 3s, crash: d1, for: 8s, disk: lost}
  - {at: 7s, put_group: b, resource_limits: {memory: 0.2}}
  - {at: 32s, delete_group: a, via: d1}
  - {at: 44s, crash: m3, for: 7s, disk: lost}
  - {at: 47s, lead: any}
  - {at: 48s, crash: all, for: 1s}
  - {at: 60s, put_group: b, resource_limits: {memory: 0.3}, expect: 200}
expect:
  - state.m3.version == state.m1.version
`,
		"listeners are slow on one node": `
steps:
  - {at: 5s, delay: applier.notify, node: d1, by: 3s, for: 20s}
  - {at: 6s, put_group: a, expect: took > 3s}
  - {at: 40s, put_group: a, resource_limits: {memory: 0.2}, expect: took < 1s}
`,
		"a node receives no gossip": `
steps:
  - {at: 5s, delay: gossip, node: d1, for: 30s}
  - {at: 10s, search: during, timeout: 1s, expect: "shards.failed_nodes == [d1]"}
  - {at: 90s, expect: state.m1.members == 6}
  - {at: 90s, search: after, expect: [200, shards.failed == 0]}
`,
		"clocks are wrong": `
steps:
  - {at: 1s, clock: m1, by: 8h}
  - {at: 2s, put_group: a, expect: 200}
  - {at: 3s, clock: m1, by: -8h}
  - {at: 4s, put_group: a, resource_limits: {memory: 0.2}, expect: 200}
`,
		"counting a rejection fails": `
groups: {late: {node_limit: 1}}
steps:
  - {at: 1s, search: first, group: late, takes: 5s}
  - {at: 2s, fail: counts, node: m1, group: late, for: 2s}
  - {at: 3s, search: second, group: late, expect: 429}
  - {at: 5s, search: third, group: late, expect: 429}
expect:
  - stats.m1.late.total_throttled == 1 and outcomes.m1.late.uncounted == 1
`,
		"steps repeat, and delays end with the run": `
groups: {late: {node_limit: 1}}
steps:
  - {at: 1s, delay: datanode.answer, node: m1}
  - {at: 1s, delay: datanode.answer, node: d1, count: 1}
  - {at: 2s, search: same, group: late, every: 1s, times: 3}
expect:
  - outcomes.m1.completed + outcomes.m1.throttled == 3
  - permits.m1.late.peak == 1
`,
	} {
		t.Run(name, func(t *testing.T) { holds(t, run(t, text)) })
	}
}

// Whatever lasts ends with a step.
func TestAStepEndsWhatAnEarlierOneBegan(t *testing.T) {
	testenv.Slow(t)
	for name, text := range map[string]string{
		"a cut": `
steps:
  - {at: 1s, link: [d1, rest], loss: 1, id: cut}
  - {at: 60s, expect: state.m1.members == 5}
  - {at: 61s, end: cut}
  - {at: 120s, expect: [state.m1.members == 6, state.d1.members == 6]}
`,
		"a slow link": `
steps:
  - {at: 1s, link: [m1, rest], latency: 1s, id: slow}
  - {at: 2s, search: during, expect: took > 1s}
  - {at: 10s, end: slow}
  - {at: 11s, search: after, expect: took < 100ms}
`,
		"a crash": `
steps:
  - {at: 1s, crash: d2, id: down}
  - {at: 59s, search: during, via: d2, expect: 0}
  - {at: 60s, end: down}
  - {at: 120s, search: after, via: d2, expect: 200}
`,
		"an absence": `
steps:
  - {at: 1s, leave: d2, id: away}
  - {at: 60s, end: away}
  - {at: 120s, expect: state.m1.members == 6}
`,
		"a full disk": `
steps:
  - {at: 1s, fail: disk, node: d2, id: full}
  - {at: 2s, put_group: a, expect: 200}
  - {at: 3s, expect: state.d2.version < state.d1.version}
  - {at: 4s, end: full}
  - {at: 60s, expect: state.d2.version == state.m1.version}
`,
		"delays of a named step, and only the one that is named": `
steps:
  - {at: 1s, delay: coordinator.merge, node: m1, only: first, id: one}
  - {at: 1s, delay: coordinator.merge, node: m1, only: second, id: two}
  - {at: 1s, delay: coordinator.merge, node: d1, by: 1s, id: each}
  - {at: 2s, search: first, expect: [took > 1s, took < 2s]}
  - {at: 2s, search: second, expect: [took > 2s, took < 3s]}
  - {at: 2s, search: third, expect: took < 100ms}
  - {at: 2s, search: slow, via: d1, expect: took > 1s}
  - {at: 3s, end: one}
  - {at: 4s, end: two}
  - {at: 4s, end: each}
  - {at: 5s, search: after, via: d1, expect: took < 100ms}
`,
		"delays of a disk and of gossip": `
steps:
  - {at: 1s, delay: disk, node: leader, by: 1s, id: slow}
  - {at: 2s, put_group: a, expect: took > 1s}
  - {at: 10s, end: slow}
  - {at: 11s, put_group: b, expect: took < 1s}
  - {at: 20s, delay: gossip, node: d1, id: starved}
  - {at: 21s, search: during, timeout: 1s, expect: "shards.failed_nodes == [d1]"}
  - {at: 23s, end: starved}
  - {at: 30s, search: after, expect: shards.failed == 0}
`,
	} {
		t.Run(name, func(t *testing.T) { holds(t, run(t, text)) })
	}
}

func TestADelayOfOneSearchOrGroupLetsTheOthersPass(t *testing.T) {
	holds(t, run(t, `
groups: {slow: {node_limit: 1}, fast: {node_limit: 1}}
steps:
  - {at: 1s, delay: wlm.acquired, node: m1, only: slow, by: 1s}
  - {at: 1s, delay: coordinator.merge, node: m1, only: late, by: 3s}
  - {at: 2s, search: one, group: slow, expect: [took > 1s, took < 2s]}
  - {at: 2s, search: two, group: fast, expect: took < 100ms}
  - {at: 2s, search: late, expect: took > 3s}
`))
}

// Steps come after the end of others: of a request, of a fault on several nodes, and of
// all executions of a repeated step.
func TestAStepComesAfterAnother(t *testing.T) {
	holds(t, run(t, `
cluster: {latency: 1ms, indices: {logs: {takes: 1s}}}
steps:
  - {at: 1s, search: first}
  - {after: first, at: 2s, search: second}
  - {after: second, search: third, expect: 200}
  - {at: 3900ms, expect: [first.status == 200, second.status == 0]}
  - {at: 5100ms, expect: [second.status == 200, third.status == 0]}
  - {at: 6100ms, expect: third.status == 200}
  - {at: 7s, search: repeated, every: 2s, times: 3}
  - {after: repeated, put_group: a, expect: 200}
  - {at: 11900ms, get_groups: early, expect: len(groups) == 0}
  - {at: 20s, delay: datanode.answer, node: all, for: 10s, id: held}
  - {after: held, search: last, expect: [200, took < 2s]}
`))
}
