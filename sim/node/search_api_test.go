package node_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/coordinator/documents"
	"github.com/wlmsim/wlmsim/sim/node"
	"github.com/wlmsim/wlmsim/wlm"
)

// The expected response is that of a real OpenSearch 3.9.0.
func TestCancelledMultiSearchKeepsFinishedResponses(t *testing.T) {
	inSurface(t, "m1", wlm.Profile310, 9, nil, func(s *surface) {
		body := fmt.Sprintf("{}\n%s\n{}\n%s\n{}\n%[1]s\n", costs("1ms"), costs("1h"))
		leave, response := s.start("m1", "POST", "/logs/_msearch?max_concurrent_searches=1&filter_path=*.status,*.error.type,*.error.reason", body)
		defer leave()
		time.Sleep(time.Second)
		s.do("m1", "POST", "/_tasks/_cancel?actions=*msearch", "")
		require.JSONEq(t, `{"responses":[{"status":200},
			{"error":{"type":"search_phase_execution_exception","reason":"all shards failed"},"status":500},
			{"error":{"type":"task_cancelled_exception","reason":"Parent task was cancelled"},"status":500}]}`, (<-response).body)
		require.Contains(t, s.do("m1", "GET", "/_nodes/stats", "").body, `{"success":1,"user_error":0,"system_failure":1}`)
	})
}

func TestMultiSearchConcurrencyFollowsProcessors(t *testing.T) {
	for processors, throttled := range map[int]int{2: 0, 16: 2} { // 4 and 10 concurrent searches
		inSurface(t, "m1", wlm.Profile310, 4, func(c *node.Config) { c.DataNode.Processors = processors }, func(s *surface) {
			r := s.do("m1", "POST", "/logs/_msearch", strings.Repeat("{}\n"+costs("10ms")+"\n", 6))
			require.Equal(t, throttled, strings.Count(r.body, `"status":429`))
			require.Equal(t, 6-throttled, strings.Count(r.body, `"status":200`))
		})
	}
}

// As on a real OpenSearch 3.9.0, a page has no cancellation timeout, and cancelling it ends the scroll.
func TestCancelledPageEndsItsScroll(t *testing.T) {
	inSurface(t, "m1 m2", wlm.Profile310, 9, nil, func(s *surface) {
		var first struct {
			ID string `json:"_scroll_id"`
		}
		require.NoError(t, json.Unmarshal([]byte(s.do("m1", "POST", "/logs/_search?scroll=1m", costs("3s")).body), &first))
		next := "/_search/scroll?scroll=1m&scroll_id=" + first.ID
		require.Equal(t, 200, s.do("m1", "PUT", "/_cluster/settings", `{"transient":{"search.cancel_after_time_interval":"200ms"}}`).status)
		require.Equal(t, 200, s.do("m1", "GET", next, "").status)

		leave, response := s.start("m1", "GET", next, "")
		defer leave()
		time.Sleep(time.Second)
		s.do("m1", "POST", "/_tasks/_cancel?actions=*read/scroll", "")
		require.Equal(t, 500, (<-response).status)
		s.requireMissing(t, s.do("m1", "GET", next, ""))
	})
}

func TestExpiredContextsLeaveTheStats(t *testing.T) {
	inSurface(t, "m1", wlm.Profile310, 9, nil, func(s *surface) {
		s.do("m1", "POST", "/logs/_search/point_in_time?keep_alive=2s", "")
		require.Contains(t, s.do("m1", "GET", "/_nodes/stats", "").body, `"open_contexts":6`)
		time.Sleep(5 * time.Second)
		require.Contains(t, s.do("m1", "GET", "/_nodes/stats", "").body, `"point_in_time_total":6,"point_in_time_time_in_millis":12000,"point_in_time_current":0`)
	})
}

func TestSearchOfAllIndicesIsTheSumOfEach(t *testing.T) {
	inSurface(t, "m1", wlm.Profile310, 9, func(c *node.Config) { c.REST.Documents = documents.NewStore(1 << 20) }, func(s *surface) {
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
			r := s.do("m1", "GET", fmt.Sprintf("%s?rest_total_hits_as_int&from=%d&size=%d", path, from, size), "")
			require.NoError(t, json.Unmarshal([]byte(r.body), &response))
			return response.Hits.Total, response.Hits.Hits
		}
		madeUpTotal, madeUp := search("/logs/_search", 0, 10)
		require.Equal(t, 200, s.do("m1", "PUT", "/films", "").status)
		for written := range 4 {
			_, stored := search("/films/_search", 0, 10)
			want := append(stored, madeUp...)
			for from := range 5 {
				total, hits := search("/_search", from, 2)
				require.Equal(t, madeUpTotal+written, total)
				require.Equal(t, want[from:from+2], hits)
			}
			require.Contains(t, s.do("m1", "GET", "/_count", "").body, fmt.Sprintf(`"count":%d,`, madeUpTotal+written))
			s.do("m1", "POST", "/films/_doc", "{}")
		}
	})
}
