package node_test

import (
	"encoding/json"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/internal/goruntime/synctest"
	"github.com/wlmsim/wlmsim/wlm"
)

// As in OpenSearch's WlmNodeThrottlingIT, the next page of a scroll needs a permit under profile 3.10.
// Under the earlier profiles it does not. A throttled page can be requested again, and no hit is lost.
func TestScrollPageNeedsAPermitOnlyIn310(t *testing.T) {
	for profile, needsPermit := range map[string]bool{wlm.ProfileSubmitted: false, wlm.ProfileReviewed: false, wlm.Profile310: true} {
		t.Run(profile, func(t *testing.T) {
			withHTTPCluster(t, "m1 d1 d2", profile, 1, nil, func(hc *httpCluster) {
				allHits := hc.requirePage(t, hc.send("d1", http.MethodPost, "/logs/_search", `{"size":50}`)).hitIDs()
				first := hc.requirePage(t, hc.send("m1", http.MethodPost, "/logs/_search?scroll=1m", `{"size":10}`))
				got := first.hitIDs()
				require.Equal(t, allHits[:10], got)
				next := `{"scroll_id":"` + first.ID + `","scroll":"1m"}`

				disconnect, other := hc.startRequest("m1", http.MethodPost, "/logs/_search", bodyWithServiceTime("1h"))
				r := hc.send("m1", http.MethodPost, "/_search/scroll", next)
				if needsPermit {
					require.Equal(t, http.StatusTooManyRequests, r.status, r.body)
					require.Equal(t, uint64(1), hc.throttledCount("m1", hc.groupID))
				} else {
					got = append(got, hc.requirePage(t, r).hitIDs()...)
				}
				disconnect()
				<-other
				time.Sleep(time.Second)
				for turn := 0; len(got) < len(allHits); turn++ { // Any node can continue the scroll.
					p := hc.requirePage(t, hc.send([]string{"d1", "d2", "m1"}[turn%3], http.MethodGet, "/_search/scroll/"+first.ID+"?scroll=1m", ""))
					require.Equal(t, first.Hits.Total, p.Hits.Total)
					got = append(got, p.hitIDs()...)
				}
				require.Equal(t, allHits, got, "the pages must hold each hit of the search exactly once")

				r = hc.send("m1", http.MethodPost, "/_search/scroll", `{"scroll_id":"nonsense"}`)
				require.Equal(t, http.StatusBadRequest, r.status)
				_, reason := r.errorTypeAndReason(t)
				require.Equal(t, "Cannot parse scroll id", reason)
				synctest.Wait()
				hc.requireNoPermitsHeld()

				r = hc.send("d2", http.MethodDelete, "/_search/scroll", `{"scroll_id":["`+first.ID+`"]}`)
				require.Equal(t, http.StatusOK, r.status)
				require.Equal(t, `{"succeeded":true,"num_freed":6}`, r.body)
				require.Equal(t, http.StatusNotFound, hc.send("d2", http.MethodDelete, "/_search/scroll/"+first.ID, "").status)
				hc.requireContextMissing(t, hc.send("m1", http.MethodPost, "/_search/scroll", next))
			})
		})
	}
}

// Rules match a scroll page by the index expression of the first request, which the scroll ID
// contains. They match a search in a point in time by the indices that its expression resolved to.
func TestScrollAndPITSearchesAreTaggedByTheirIndices(t *testing.T) {
	withHTTPCluster(t, "m1", wlm.Profile310, 1, nil, func(hc *httpCluster) {
		hc.mustPropose("m1", &cluster.CreateRule{Rule: cluster.Rule{ID: hc.nodes["m1"].NewID(), Description: "logs", WorkloadGroup: hc.groupID, IndexPatterns: []string{"lo*"}}})
		hc.nodes["m1"].Coordinator().RefreshRules()
		noGroupHeader := []string{"X-Opaque-Id", "x"}
		for path, completed := range map[string]uint64{"/logs/_search?scroll=1m": 2, "/l*/_search?scroll=1m": 2} {
			first := hc.requirePage(t, hc.send("m1", http.MethodPost, path, "", noGroupHeader...))
			hc.requirePage(t, hc.send("m1", http.MethodPost, "/_search/scroll", `{"scroll_id":"`+first.ID+`"}`, noGroupHeader...))
			if path[:3] == "/l*" { // The rule's "lo*" does not match the unresolved "l*".
				require.Equal(t, completed, hc.outcomes("m1", cluster.DefaultGroupID).Completed)
			} else {
				require.Equal(t, completed, hc.outcomes("m1", hc.groupID).Completed)
			}
		}
		point := hc.requirePage(t, hc.send("m1", http.MethodPost, "/l*/_search/point_in_time?keep_alive=1m", "", noGroupHeader...)).Point
		before := hc.outcomes("m1", hc.groupID).Completed
		hc.requirePage(t, hc.send("m1", http.MethodPost, "/_search", `{"pit":{"id":"`+point+`"}}`, noGroupHeader...))
		require.Equal(t, before+1, hc.outcomes("m1", hc.groupID).Completed, "the rule must match the indices that the point in time resolved")
	})
}

// As on a real OpenSearch 3.9.0, a page has no cancellation timeout, and cancelling it ends the scroll.
func TestCancelledPageEndsItsScroll(t *testing.T) {
	withHTTPCluster(t, "m1 m2", wlm.Profile310, 9, nil, func(hc *httpCluster) {
		var first struct {
			ID string `json:"_scroll_id"`
		}
		require.NoError(t, json.Unmarshal([]byte(hc.send("m1", "POST", "/logs/_search?scroll=1m", bodyWithServiceTime("3s")).body), &first))
		next := "/_search/scroll?scroll=1m&scroll_id=" + first.ID
		require.Equal(t, 200, hc.send("m1", "PUT", "/_cluster/settings", `{"transient":{"search.cancel_after_time_interval":"200ms"}}`).status)
		require.Equal(t, 200, hc.send("m1", "GET", next, "").status)

		disconnect, response := hc.startRequest("m1", "GET", next, "")
		defer disconnect()
		time.Sleep(time.Second)
		hc.send("m1", "POST", "/_tasks/_cancel?actions=*read/scroll", "")
		require.Equal(t, 500, (<-response).status)
		hc.requireContextMissing(t, hc.send("m1", "GET", next, ""))
	})
}
