package node_test

import (
	"encoding/json"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/internal/synctest"
	"github.com/wlmsim/wlmsim/wlm"
)

// WlmNodeThrottlingIT: whether the next page of a scroll is charged is the
// profile's; a refused page can be asked for again, and comes.
func TestThePagesOfAScroll(t *testing.T) {
	for profile, charged := range map[string]bool{wlm.ProfileSubmitted: false, wlm.ProfileReviewed: false, wlm.Profile310: true} {
		t.Run(profile, func(t *testing.T) {
			inSurface(t, "m1 d1 d2", profile, 1, nil, func(s *surface) {
				whole := s.page(t, s.do("d1", http.MethodPost, "/logs/_search", `{"size":50}`)).ids()
				first := s.page(t, s.do("m1", http.MethodPost, "/logs/_search?scroll=1m", `{"size":10}`))
				got := first.ids()
				require.Equal(t, whole[:10], got)
				next := `{"scroll_id":"` + first.ID + `","scroll":"1m"}`

				leave, other := s.start("m1", http.MethodPost, "/logs/_search", costs("1h"))
				r := s.do("m1", http.MethodPost, "/_search/scroll", next)
				if charged {
					require.Equal(t, http.StatusTooManyRequests, r.status, r.body)
					require.Equal(t, uint64(1), s.throttledCount("m1", s.group))
				} else {
					got = append(got, s.page(t, r).ids()...)
				}
				leave()
				<-other
				time.Sleep(time.Second)
				for turn := 0; len(got) < len(whole); turn++ { // any node goes on with it
					p := s.page(t, s.do([]string{"d1", "d2", "m1"}[turn%3], http.MethodGet, "/_search/scroll/"+first.ID+"?scroll=1m", ""))
					require.Equal(t, first.Hits.Total, p.Hits.Total)
					got = append(got, p.ids()...)
				}
				require.Equal(t, whole, got, "the pages are the search, each hit once")

				r = s.do("m1", http.MethodPost, "/_search/scroll", `{"scroll_id":"nonsense"}`)
				require.Equal(t, http.StatusBadRequest, r.status)
				_, reason := r.failure(t)
				require.Equal(t, "Cannot parse scroll id", reason)
				synctest.Wait()
				s.requireNoPermit()

				r = s.do("d2", http.MethodDelete, "/_search/scroll", `{"scroll_id":["`+first.ID+`"]}`)
				require.Equal(t, http.StatusOK, r.status)
				require.Equal(t, `{"succeeded":true,"num_freed":6}`, r.body)
				require.Equal(t, http.StatusNotFound, s.do("d2", http.MethodDelete, "/_search/scroll/"+first.ID, "").status)
				s.requireMissing(t, s.do("m1", http.MethodPost, "/_search/scroll", next))
			})
		})
	}
}

// A page is tagged by the indices that its scroll id names.
func TestAPageIsTaggedByItsIndices(t *testing.T) {
	inSurface(t, "m1", wlm.Profile310, 1, nil, func(s *surface) {
		s.mustPropose("m1", &cluster.CreateRule{Rule: cluster.Rule{ID: s.nodes["m1"].NewID(), Description: "logs", WorkloadGroup: s.group, IndexPatterns: []string{"lo*"}}})
		s.nodes["m1"].Coordinator().RefreshRules()
		none := []string{"X-Opaque-Id", "x"}
		for path, completed := range map[string]uint64{"/logs/_search?scroll=1m": 2, "/l*/_search?scroll=1m": 2} {
			first := s.page(t, s.do("m1", http.MethodPost, path, "", none...))
			s.page(t, s.do("m1", http.MethodPost, "/_search/scroll", `{"scroll_id":"`+first.ID+`"}`, none...))
			if path[:3] == "/l*" { // the expression as it was sent
				require.Equal(t, completed, s.outcomes("m1", cluster.DefaultGroupID).Completed)
			} else {
				require.Equal(t, completed, s.outcomes("m1", s.group).Completed)
			}
		}
		point := s.page(t, s.do("m1", http.MethodPost, "/l*/_search/point_in_time?keep_alive=1m", "", none...)).Point
		before := s.outcomes("m1", s.group).Completed
		s.page(t, s.do("m1", http.MethodPost, "/_search", `{"pit":{"id":"`+point+`"}}`, none...))
		require.Equal(t, before+1, s.outcomes("m1", s.group).Completed, "a point in time is of the indices that it holds")
	})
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
