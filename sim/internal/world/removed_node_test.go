package world_test

import (
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/internal/world"
)

// oneShardPerNode has an index with one shard on each of d1 and d2, and no replicas.
const oneShardPerNode = "{managers: 1, data: 2, failure_detection: %s, indices: {logs: {shards: 2}}}"

const oneShardLeftOut = `"_shards":{"total":2,"successful":1,"skipped":0,"failed":0}`

// OpenSearch 3.9.0 was recorded with "failed": 0 and no failures once the node had been removed.
func TestShardsOfARemovedNodeAreNotFailed(t *testing.T) {
	for _, detection := range []string{"opensearch", "fast"} {
		t.Run(detection, func(t *testing.T) {
			text := fmt.Sprintf(`
cluster: %[1]s
remotes: {far: {cluster: %[1]s}}
steps: [{at: 1s, crash: d2}, {at: 1s, crash: far-d2}]`, fmt.Sprintf(oneShardPerNode, detection))
			_, err := drive(t, text, func(c *world.Cluster) {
				sleepUntilSecond(c, 10)
				for _, request := range []struct{ path, body string }{
					{"/logs/_search", ""},
					{"/logs/_search?scroll=1s", ""},
					{"/logs/_search?search_type=dfs_query_then_fetch", ""},
					{"/logs/_count", ""},
					{"/logs/_msearch", "{}\n{}\n"},
					{"/logs/_search/point_in_time?keep_alive=1s", ""},
					{"/far:logs/_search", ""},
					{"/far:logs/_search?ccs_minimize_roundtrips=false", ""},
				} {
					_, body := ask(t, c, "m1", "POST", request.path, request.body)
					assert.Contains(t, body, oneShardLeftOut, request.path)
				}

				status, body := ask(t, c, "m1", "GET", "/logs/_search?allow_partial_search_results=false", "")
				assert.Equal(t, 503, status)
				assert.NotContains(t, body, "unavailable")
			})
			require.NoError(t, err)
		})
	}
}

func TestShardsOfAMemberStillFail(t *testing.T) {
	for _, row := range []struct{ name, steps string }{
		{"the search waits until the node is removed", "{at: 1s, pause: d2, for: 2m}"},
		{"no leader is left to remove the node", "{at: 1s, crash: m1}, {at: 5s, crash: d2}"},
	} {
		t.Run(row.name, func(t *testing.T) {
			text := fmt.Sprintf("cluster: "+oneShardPerNode+"\nsteps: [%s]", "opensearch", row.steps)
			_, err := drive(t, text, func(c *world.Cluster) {
				sleepUntilSecond(c, 10)
				_, body := ask(t, c, "d1", "GET", "/logs/_search", "")
				assert.Contains(t, body, `"successful":1,"skipped":0,"failed":1,"failures":[{`)
			})
			require.NoError(t, err)
		})
	}
}

func TestScenarioCountsTheShardsOfARemovedNodeAsFailed(t *testing.T) {
	r := run(t, "cluster: "+fmt.Sprintf(oneShardPerNode, "opensearch")+`
load: {web: {from: 10s, burst: 3, via: m1}}
steps:
  - {at: 1s, crash: d2}
  - {at: 10s, search: one, via: m1, expect: [200, shards.failed == 1, "shards.failed_nodes == [d2]"]}
  - {at: 10s, search: two, searches: 2, via: m1, expect: ["items[1].shards.failed_nodes == [d2]"]}
  - {at: 10s, open_pit: point, via: m1, keep_alive: 1s, expect: [200, not successful]}
expect: [load.web.partial == 3]`)
	require.Equal(t, check.Passed, r.Verdict, "%v", r.Checks)
}

// The rule was read in OpenSearch's source. Nodes of 3.10.1 gave these statuses for nodes that die under a search
// or were removed before it, also for a strict search and without a leader.
func TestStatusAndBodyOfASearchWithoutItsShards(t *testing.T) {
	const (
		noFailures   = `"grouped":true,"failed_shards":[]},"status":503}`
		disconnected = `"root_cause":[{"type":"node_disconnected_exception"`
		notConnected = `"root_cause":[{"type":"node_not_connected_exception"`
		rejected     = `"reason":"","phase":"query","grouped":true,"failed_shards":[],"caused_by":{"type":` +
			`"search_phase_execution_exception","reason":"Search rejected due to missing shards [[logs][1]].`
		strict  = "?allow_partial_search_results=false"
		d2Dies  = "{at: 1s, crash: d2}"
		bothDie = d2Dies + ", {at: 1s, crash: d1}"
	)
	for _, row := range []struct {
		name, before string
		during       string // the nodes that crash during the search
		query        string
		status       int
		want         string
	}{
		{"all die under it", "", "d1 d2", "", 500, disconnected},
		{"all were removed", bothDie, "", "", 503, `"reason":"all shards failed","phase":"query",` + noFailures},
		{"one was removed, one dies under it", d2Dies, "d1", "", 500, disconnected},
		{"one dies under a strict search", "", "d2", strict, 500, disconnected},
		{"one was removed before a strict search", d2Dies, "", strict, 503, rejected},
		{"paused until their removal", "{at: 9s, pause: d1, for: 2m}, {at: 9s, pause: d2, for: 2m}", "", "", 500, disconnected},
		{"no leader removes them", "{at: 500ms, crash: m1}, {at: 5s, crash: d1}, {at: 5s, crash: d2}", "", "", 500, notConnected},
		{"removed before the leader died", bothDie + ", {at: 5s, crash: m1}", "", "", 503, noFailures},
	} {
		t.Run(row.name, func(t *testing.T) {
			const cluster = "cluster: {managers: 1, data: 2, coordinators: 1, indices: {logs: {shards: 2, takes: 3s}}}"
			_, err := drive(t, cluster+"\nsteps: ["+row.before+"]", func(c *world.Cluster) {
				var crashes sync.WaitGroup
				defer crashes.Wait()
				crashes.Go(func() {
					time.Sleep(11*time.Second - c.Now())
					for node := range strings.FieldsSeq(row.during) {
						_, err := c.Begin("{crash: " + node + "}")
						assert.NoError(t, err)
					}
				})

				time.Sleep(10*time.Second - c.Now())
				status, body := ask(t, c, "c1", "GET", "/logs/_search"+row.query, "")
				assert.Equal(t, row.status, status)
				assert.Contains(t, body, row.want)
			})
			require.NoError(t, err)
		})
	}
}

func TestRemovedNodeDecidesTheStatusOfOtherSearches(t *testing.T) {
	r := run(t, `
cluster: {managers: 1, data: 2, workers: 1, queue: 1, indices: {single: {shards: 1}, logs: {shards: 1, replicas: 1}}}
steps:
  - {at: 1s, search: first, index: single, scroll: 1m, expect: 200}
  - {at: 2s, crash: d1}
  - {at: 10s, search: next, page_of: first, via: m1, expect: 400}
  - {at: 11s, search: running, index: logs, size: 0, takes: 5s}
  - {at: 12s, search: queued, index: logs, size: 0}
  # The copy on the removed node does not hide the rejection by the live one.
  - {at: 13s, every: 100ms, times: 4, search: rejected, index: logs, expect: 429}
  - {at: 20s, search: strict, index: _all, takes: 5s, allow_partial: false,
     expect: [503, took < 1s, "shards.failed_nodes == [d1]"]}`)
	require.Equal(t, check.Passed, r.Verdict, "%v", r.Checks)
}

// A node of OpenSearch 3.10.1 that was held at applier.received still had all four members.
func TestLaggingNodeKeepsItsMembersAndLeader(t *testing.T) {
	r, err := drive(t, `
cluster: {managers: 3, data: 2, indices: {logs: {shards: 2}}}
groups: {g: {node_limit: 1}}
steps:
  - {at: 1s, lead: m1}
  - {at: 4s, delay: applier.received, node: d1, for: 16s}
  - {at: 5s, put_group: g, node_limit: 2, via: m2}
  - {at: 6s, crash: d2}
  - {at: 7s, crash: m1}
  - {at: 15s, expect: [state.m2.members == 3, state.d1.members == 5, state.d1.leader == m1]}
  - {at: 15s, search: stale, via: d1, allow_partial: false, expect: 500}
  - {at: 25s, expect: [state.d1.members == 3, state.d1.leader == state.m2.leader]}`, func(c *world.Cluster) {
		time.Sleep(16*time.Second - c.Now())
		for path, want := range map[string]string{
			"/_cluster/health?local=true":      `"number_of_nodes":5,`,
			"/_cluster/health":                 `"number_of_nodes":3,`,
			"/_cluster/state/nodes?local=true": `"name":"d2"`,
			"/_cat/nodes?local=true&h=name":    "d2",
		} {
			_, body := ask(t, c, "d1", "GET", path, "")
			assert.Contains(t, body, want, path)
		}
	})
	require.NoError(t, err)
	require.Equal(t, check.Passed, r.Verdict, "%v", r.Checks)
}

func TestMemberThatJoinedDuringALagStaysWithoutALeader(t *testing.T) {
	r := run(t, `
cluster: {managers: 1, data: 2}
groups: {g: {node_limit: 1}}
steps:
  - {at: 2s, crash: d2, for: 4s}
  - {at: 4s, delay: applier.notify, node: d1, for: 8s}
  - {at: 5s, put_group: g, node_limit: 2, via: m1}
  - {at: 11s, expect: state.d1.members == 2}
  - {at: 15s, expect: state.d1.members == 3}
  - {at: 20s, crash: m1}
  - {at: 30s, expect: state.d1.members == 3}`)
	require.Equal(t, check.Passed, r.Verdict, "%v", r.Checks)
}
