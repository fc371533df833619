package node_test

import (
	"encoding/json"
	"fmt"
	"log/slog"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/coordinator"
	"github.com/wlmsim/wlmsim/coordinator/documents"
	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/node"
	"github.com/wlmsim/wlmsim/wlm"
)

func TestSearchOfAllIndicesIsTheSumOfEach(t *testing.T) {
	withHTTPCluster(t, "m1", wlm.Profile310, 9, func(c *node.Config) { c.REST.Documents = documents.NewStore(1 << 20) }, func(hc *httpCluster) {
		type hit struct {
			Index string `json:"_index"`
			ID    string `json:"_id"`
		}
		search := func(path string, from, size int) (int, []hit) {
			var response struct {
				Hits struct {
					Total int
					Hits  []hit
				}
			}
			r := hc.send("m1", "GET", fmt.Sprintf("%s?rest_total_hits_as_int&from=%d&size=%d", path, from, size), "")
			require.NoError(t, json.Unmarshal([]byte(r.body), &response))
			return response.Hits.Total, response.Hits.Hits
		}
		madeUpTotal, madeUp := search("/logs/_search", 0, 10)
		require.Equal(t, 200, hc.send("m1", "PUT", "/films", "").status)
		for written := range 4 {
			_, stored := search("/films/_search", 0, 10)
			want := append(stored, madeUp...)
			for from := range 5 {
				total, hits := search("/_search", from, 2)
				require.Equal(t, madeUpTotal+written, total)
				require.Equal(t, want[from:from+2], hits)
			}
			require.Contains(t, hc.send("m1", "GET", "/_count", "").body, fmt.Sprintf(`"count":%d,`, madeUpTotal+written))
			hc.send("m1", "POST", "/films/_doc", "{}")
		}
	})
}

// Guards against errors on untagged requests. Searches, counts, scrolls, multi-searches and nested
// searches all succeed without a group or a principal, and count towards the default group.
func TestUntaggedRequestsRunInTheDefaultGroup(t *testing.T) {
	log := &lockedBuffer{}
	withCluster(t, "m1 d1", func(c *node.Config) {
		c.Log = slog.New(slog.NewTextHandler(log, &slog.HandlerOptions{Level: slog.LevelWarn}))
	}, func(tc *testCluster) {
		tc.createLogsIndex(2)
		tc.awaitSameVersion("m1", "d1")
		c := tc.newHTTPClient()
		defer c.transport.CloseIdleConnections()
		requireOK := func(method, path, body string) string {
			status, text := c.request(tc.t.Context(), "m1", method, path, "", "", body)
			require.Equal(t, http.StatusOK, status, "%s %s: %s", method, path, text)
			return text
		}
		rounds := testenv.Iterations(20, 1000)
		for range rounds {
			requireOK(http.MethodPost, "/logs/_search", "")
			requireOK(http.MethodPost, "/logs/_count", "")
			var first struct {
				ID string `json:"_scroll_id"`
			}
			httpResponse{body: requireOK(http.MethodPost, "/logs/_search?scroll=1m", "")}.decode(t, &first)
			requireOK(http.MethodPost, "/_search/scroll", `{"scroll_id":"`+first.ID+`"}`)
			requireOK(http.MethodDelete, "/_search/scroll", `{"scroll_id":"`+first.ID+`"}`)
			requireOK(http.MethodPost, "/logs/_msearch", "{}\n{}\n")
			requireOK(http.MethodPost, "/logs/_search", termsLookupBody)
		}
		completed := uint64(7 * rounds) // The terms lookup counts as two searches, and clearing the scroll as none.
		for _, o := range tc.nodes["m1"].Coordinator().Outcomes() {
			require.Equal(t, coordinator.GroupOutcomes{Group: cluster.DefaultGroupID, Completed: completed}, o)
		}
		var stats map[string]json.RawMessage
		httpResponse{body: requireOK(http.MethodGet, "/_wlm/stats", "")}.decode(t, &stats)
		require.Contains(t, string(stats["_nodes"]), `"total":2,"successful":2`)
		require.Contains(t, stats, node.NewID(seedOf("d1")))
		require.Contains(t, string(stats[node.NewID(seedOf("m1"))]), cluster.DefaultGroupID)
	})
	require.LessOrEqual(t, strings.Count(log.String(), "level=WARN"), 1, "at most one warning: %s", log.String())
}

// The preference and routing parameters select the shards that a search or a count uses.
func TestPreferenceAndRoutingChooseShards(t *testing.T) {
	withHTTPCluster(t, "m1 d1 d2", wlm.ProfileReviewed, 9, nil, func(hc *httpCluster) {
		search := func(query string) httpResponse { return hc.send("d1", http.MethodPost, "/logs/_search"+query, "") }
		shards := func(query string) [3]int {
			p := hc.requirePage(t, search(query))
			return [3]int{p.Shards.Total, p.Shards.Successful, p.Shards.Failed}
		}
		require.Equal(t, [3]int{6, 6, 0}, shards(""))
		require.Equal(t, [3]int{2, 2, 0}, shards("?preference=_shards:0,4"))
		require.Equal(t, [3]int{6, 6, 0}, shards("?preference=my-session"))
		require.Equal(t, [3]int{6, 6, 0}, shards("?preference=_prefer_nodes:d2"))
		require.Equal(t, [3]int{6, 3, 0}, shards("?preference=_only_local"))
		require.Equal(t, [3]int{1, 1, 0}, shards("?preference=_shards:1%7C_only_nodes:d2"))
		require.Equal(t, http.StatusServiceUnavailable, search("?preference=_replica").status)
		r := search("?preference=_only_nodes:d2")
		require.Equal(t, http.StatusBadRequest, r.status)
		require.Contains(t, r.body, "no data nodes with criteria [d2] found for shard: [logs][0]")
		require.Equal(t, [3]int{1, 1, 0}, shards("?routing=alice"))
		require.Equal(t, [3]int{0, 0, 0}, shards("?preference=_shards:9"))
		one := hc.send("d1", http.MethodPost, "/logs/_count?routing=alice", "")
		require.Contains(t, one.body, `"_shards":{"total":1,`)
		var counted struct{ Count, Total int }
		sum := 0
		for i := range 6 {
			hc.send("d1", http.MethodPost, fmt.Sprintf("/logs/_count?preference=_shards:%d", i), "").decode(t, &counted)
			sum += counted.Count
		}
		hc.send("d1", http.MethodPost, "/logs/_count", "").decode(t, &counted)
		require.Equal(t, counted.Count, sum)
	})
}

// OpenSearch's search pool has one and a half threads for each processor, plus one.
func TestReportedPoolSizeFollowsTheProcessors(t *testing.T) {
	for processors, size := range map[int]int{3: 5, 4: 7} {
		configure := func(c *node.Config) { c.DataNode.Processors, c.DataNode.Workers = processors, 0 }
		withHTTPCluster(t, "m1", wlm.Profile310, 1, configure, func(hc *httpCluster) {
			body := hc.send("m1", http.MethodGet, "/_nodes/thread_pool,os", "").body
			require.Contains(t, body, fmt.Sprintf(`"size":%d,`, size))
			require.Contains(t, body, fmt.Sprintf(`"available_processors":%d,`, processors))
		})
	}
}
