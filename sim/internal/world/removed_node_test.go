package world_test

import (
	"fmt"
	"testing"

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
