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

// Guards against a multi-search that throttles itself.
func TestAMultiSearchAgainstItsOwnLimit(t *testing.T) {
	inSurface(t, "m1", wlm.ProfileReviewed, 2, nil, func(s *surface) {
		body := strings.Repeat("{}\n"+costs("50ms")+"\n", 5)
		multi := func(query string) (statuses []int) {
			r := s.do("m1", http.MethodPost, "/logs/_msearch"+query, body)
			require.Equal(s.lab.t, http.StatusOK, r.status, r.body)
			var answer struct {
				Took      int
				Responses []struct {
					Status int
					Error  *struct{ Type string }
					Hits   *struct{ Total struct{ Value int } }
				}
			}
			r.decode(s.lab.t, &answer)
			for _, item := range answer.Responses {
				statuses = append(statuses, item.Status)
				require.Equal(s.lab.t, item.Status == 200, item.Hits != nil)
				require.Equal(s.lab.t, item.Status == 429, item.Error != nil && item.Error.Type == "rejected_execution_exception")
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
		well := []int{200, 200, 200, 200, 200}
		for range testenv.Iterations(20, 1000) {
			require.Equal(t, well, multi("?max_concurrent_searches=2"))
		}
		begun := time.Now()
		require.Equal(t, well, multi("?max_concurrent_searches=1"))
		require.GreaterOrEqual(t, time.Since(begun), 250*time.Millisecond, "one after the other")
		require.Zero(t, s.throttledCount("m1", s.group))

		all := multi("") // ten at once for the one data node
		require.Len(t, all, 5)
		require.Equal(t, 2, count(all, 200), "%v", all)
		require.Equal(t, 3, count(all, 429), "%v", all)
		require.Equal(t, uint64(3), s.throttledCount("m1", s.group))

		// Refused at once, so that of two at a time one place is lost early.
		cancelOne, one := s.hold("m1", "etl", s.group)
		refused := count(multi("?max_concurrent_searches=2"), 429)
		require.Positive(t, refused)
		require.Equal(t, uint64(3+refused), s.throttledCount("m1", s.group))
		cancelTwo, two := s.hold("m1", "etl", s.group)
		require.Equal(t, []int{429, 429, 429, 429, 429}, multi("?max_concurrent_searches=2"))
		require.Equal(t, uint64(8+refused), s.throttledCount("m1", s.group))
		cancelOne()
		cancelTwo()
		<-one
		<-two
		o := s.outcomes("m1", s.group)
		require.Equal(t, uint64(8+refused), o.Throttled)
		require.Zero(t, o.Failed)
		require.Equal(t, uint64(2), o.Cancelled)
	})
}

// The parts keep their places though the first one takes longest.
func TestAMultiSearchKeepsItsOrder(t *testing.T) {
	inSurface(t, "m1", wlm.ProfileReviewed, 10, nil, func(s *surface) {
		r := s.do("m1", http.MethodPost, "/_msearch", "{}\n"+`{"size":3,"ext":{"wlmsim":{"service_time":"1s"}}}`+"\n{}\n"+`{"size":1}`+"\n{\"index\":\"gone\"}\n{}\n")
		var answer struct {
			Took      int
			Responses []struct {
				Status, Took int
				Hits         struct{ Hits []struct{} }
			}
		}
		r.decode(t, &answer)
		require.Len(t, answer.Responses, 3)
		require.Len(t, answer.Responses[0].Hits.Hits, 3)
		require.Len(t, answer.Responses[1].Hits.Hits, 1)
		require.Equal(t, []int{200, 200, 404}, []int{answer.Responses[0].Status, answer.Responses[1].Status, answer.Responses[2].Status})
		require.GreaterOrEqual(t, answer.Took, 1000)
		require.GreaterOrEqual(t, answer.Responses[0].Took, 1000)
		require.Less(t, answer.Responses[1].Took, 1000)
	})
}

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
