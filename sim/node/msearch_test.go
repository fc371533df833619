package node_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/node"
	"github.com/wlmsim/wlmsim/wlm"
)

// Guards against a multi-search that throttles itself. Each item needs its own permit, so none is
// throttled as long as max_concurrent_searches is within the group's free permits.
func TestMultiSearchNeedsOnePermitPerRunningItem(t *testing.T) {
	withHTTPCluster(t, "m1", wlm.ProfileReviewed, 2, nil, func(hc *httpCluster) {
		body := strings.Repeat("{}\n"+bodyWithServiceTime("50ms")+"\n", 5)
		multiSearch := func(query string) (statuses []int) {
			r := hc.send("m1", http.MethodPost, "/logs/_msearch"+query, body)
			require.Equal(hc.t, http.StatusOK, r.status, r.body)
			var response struct {
				Took      int
				Responses []struct {
					Status int
					Error  *struct{ Type string }
					Hits   *struct{ Total struct{ Value int } }
				}
			}
			r.decode(hc.t, &response)
			for _, item := range response.Responses {
				statuses = append(statuses, item.Status)
				require.Equal(hc.t, item.Status == 200, item.Hits != nil)
				require.Equal(hc.t, item.Status == 429, item.Error != nil && item.Error.Type == "rejected_execution_exception")
			}
			return statuses
		}
		count := func(statuses []int, status int) (n int) {
			for _, one := range statuses {
				if one == status {
					n++
				}
			}
			return n
		}
		allOK := []int{200, 200, 200, 200, 200}
		for range testenv.Iterations(20, 1000) {
			require.Equal(t, allOK, multiSearch("?max_concurrent_searches=2"))
		}
		began := time.Now()
		require.Equal(t, allOK, multiSearch("?max_concurrent_searches=1"))
		require.GreaterOrEqual(t, time.Since(began), 250*time.Millisecond, "the five items must run sequentially")
		require.Zero(t, hc.throttledCount("m1", hc.groupID))

		all := multiSearch("") // By default, all five items run concurrently.
		require.Len(t, all, 5)
		require.Equal(t, 2, count(all, 200), "%v", all)
		require.Equal(t, 3, count(all, 429), "%v", all)
		require.Equal(t, uint64(3), hc.throttledCount("m1", hc.groupID))

		// Another search now holds one of the two permits, so some items are throttled.
		cancelOne, one := hc.startSlowSearch("m1", "etl", hc.groupID)
		throttled := count(multiSearch("?max_concurrent_searches=2"), 429)
		require.Positive(t, throttled)
		require.Equal(t, uint64(3+throttled), hc.throttledCount("m1", hc.groupID))
		cancelTwo, two := hc.startSlowSearch("m1", "etl", hc.groupID)
		require.Equal(t, []int{429, 429, 429, 429, 429}, multiSearch("?max_concurrent_searches=2"))
		require.Equal(t, uint64(8+throttled), hc.throttledCount("m1", hc.groupID))
		cancelOne()
		cancelTwo()
		<-one
		<-two
		o := hc.outcomes("m1", hc.groupID)
		require.Equal(t, uint64(8+throttled), o.Throttled)
		require.Zero(t, o.Failed)
		require.Equal(t, uint64(2), o.Cancelled)
	})
}

// The responses are in the order of the items, although the first item finishes last.
func TestMultiSearchResponsesKeepTheRequestOrder(t *testing.T) {
	withHTTPCluster(t, "m1", wlm.ProfileReviewed, 10, nil, func(hc *httpCluster) {
		r := hc.send("m1", http.MethodPost, "/_msearch", "{}\n"+`{"size":3,"ext":{"wlmsim":{"service_time":"1s"}}}`+"\n{}\n"+`{"size":1}`+"\n{\"index\":\"gone\"}\n{}\n")
		var response struct {
			Took      int
			Responses []struct {
				Status, Took int
				Hits         struct{ Hits []struct{} }
			}
		}
		r.decode(t, &response)
		require.Len(t, response.Responses, 3)
		require.Len(t, response.Responses[0].Hits.Hits, 3)
		require.Len(t, response.Responses[1].Hits.Hits, 1)
		require.Equal(t, []int{200, 200, 404}, []int{response.Responses[0].Status, response.Responses[1].Status, response.Responses[2].Status})
		require.GreaterOrEqual(t, response.Took, 1000)
		require.GreaterOrEqual(t, response.Responses[0].Took, 1000)
		require.Less(t, response.Responses[1].Took, 1000)
	})
}

// The expected response is that of a real OpenSearch 3.9.0.
func TestCancelledMultiSearchKeepsFinishedResponses(t *testing.T) {
	withHTTPCluster(t, "m1", wlm.Profile310, 9, nil, func(hc *httpCluster) {
		body := fmt.Sprintf("{}\n%s\n{}\n%s\n{}\n%[1]s\n", bodyWithServiceTime("1ms"), bodyWithServiceTime("1h"))
		disconnect, response := hc.startRequest("m1", "POST", "/logs/_msearch?max_concurrent_searches=1&filter_path=*.status,*.error.type,*.error.reason", body)
		defer disconnect()
		time.Sleep(time.Second)
		hc.send("m1", "POST", "/_tasks/_cancel?actions=*msearch", "")
		require.JSONEq(t, `{"responses":[{"status":200},
			{"error":{"type":"search_phase_execution_exception","reason":"all shards failed"},"status":500},
			{"error":{"type":"task_cancelled_exception","reason":"Parent task was cancelled"},"status":500}]}`, (<-response).body)
		require.Contains(t, hc.send("m1", "GET", "/_nodes/stats", "").body, `{"success":1,"user_error":0,"system_failure":1}`)
	})
}

func TestMultiSearchConcurrencyFollowsProcessors(t *testing.T) {
	for processors, throttled := range map[int]int{2: 0, 16: 2} { // 4 and 10 concurrent searches
		withHTTPCluster(t, "m1", wlm.Profile310, 4, func(c *node.Config) { c.DataNode.Processors = processors }, func(hc *httpCluster) {
			r := hc.send("m1", "POST", "/logs/_msearch", strings.Repeat("{}\n"+bodyWithServiceTime("10ms")+"\n", 6))
			require.Equal(t, throttled, strings.Count(r.body, `"status":429`))
			require.Equal(t, 6-throttled, strings.Count(r.body, `"status":200`))
		})
	}
}
