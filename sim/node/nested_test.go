package node_test

import (
	"net/http"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/coordinator"
	"github.com/wlmsim/wlmsim/internal/goruntime/synctest"
	"github.com/wlmsim/wlmsim/sim/node"
	"github.com/wlmsim/wlmsim/wlm"
)

// termsLookupBody is a search body with a terms lookup. To resolve the lookup, the coordinator runs a
// second, nested search in the same group.
const termsLookupBody = `{"query":{"terms":{"user":{"index":"logs","path":"id","query":{"match_all":{}}}}}}`

// peakPermits is a hook that records the highest number of permits held in any bucket.
type peakPermits struct {
	mu      sync.Mutex
	highest int
}

func (p *peakPermits) Reach(e probe.Event) {
	if e.Step != probe.Acquired {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.highest = max(p.highest, e.Held)
}

// Guards against a nested search that is throttled by its own parent. With a limit of 1, the parent
// holds the only permit. Profile 3.10 exempts the nested search, and the earlier profiles throttle it.
func TestNestedSearchIsThrottledByItsParentBefore310(t *testing.T) {
	for _, profile := range []string{wlm.ProfileSubmitted, wlm.ProfileReviewed, wlm.Profile310} {
		t.Run(profile, func(t *testing.T) {
			seen := &peakPermits{}
			withHTTPCluster(t, "m1", profile, 1, func(c *node.Config) { c.Hooks = append(c.Hooks, seen) }, func(hc *httpCluster) {
				r := hc.send("m1", http.MethodPost, "/logs/_search", termsLookupBody)
				synctest.Wait()
				hc.requireNoPermitsHeld()
				if profile == wlm.Profile310 {
					require.Equal(t, http.StatusOK, r.status, r.body)
					require.Zero(t, hc.throttledCount("m1", hc.groupID))
					require.Equal(t, coordinator.GroupOutcomes{Group: hc.groupID, Completed: 2}, hc.outcomes("m1", hc.groupID))
				} else {
					require.Equal(t, http.StatusTooManyRequests, r.status, r.body)
					kind, _ := r.errorTypeAndReason(t)
					require.Equal(t, "rejected_execution_exception", kind)
					require.Equal(t, uint64(1), hc.throttledCount("m1", hc.groupID), "the 429 must be counted once")
					require.Equal(t, coordinator.GroupOutcomes{Group: hc.groupID, Throttled: 1, Failed: 1}, hc.outcomes("m1", hc.groupID))
				}
				require.Equal(t, 1, seen.highest)
				require.Equal(t, http.StatusOK, hc.send("m1", http.MethodPost, "/logs/_search", "").status, "the parent must have released its permit")
			})
		})
	}
}

// Guards against a nested search that is throttled although its parent was admitted. The group changes
// to a per-user limit after the parent has acquired its permit, and another search fills the user's
// bucket. Profile 3.10 still exempts the nested search.
func TestNestedSearchInAnotherFullBucketIsThrottledBefore310(t *testing.T) {
	for profile, want := range map[string]int{wlm.ProfileReviewed: http.StatusTooManyRequests, wlm.Profile310: http.StatusOK} {
		t.Run(profile, func(t *testing.T) {
			withHTTPCluster(t, "m1", profile, 1, nil, func(hc *httpCluster) {
				hc.holdStep("m1", probe.Acquired, probe.Filter{Search: "outer"})
				_, outer := hc.startRequest("m1", http.MethodPost, "/logs/_search", termsLookupBody, "workloadGroupId", hc.groupID, "X-Opaque-Id", "outer")
				require.Len(t, hc.nodes["m1"].Holds().Parked(probe.Acquired), 1)
				username := cluster.ByUsername
				patch := cluster.ThrottlingPatch{Attribute: cluster.Optional[cluster.Attribute]{Given: true, Value: &username}}
				if profile == wlm.Profile310 {
					patch = cluster.ThrottlingPatch{By: patch.Attribute}
				}
				hc.mustPropose("m1", &cluster.UpdateGroup{Name: "g", Form: hc.dimensionKey(), Throttling: patch})
				disconnect, other := hc.startRequest("m1", http.MethodPost, "/logs/_search", bodyWithServiceTime("1h"))
				require.Equal(t, 2, hc.permitsHeld("m1", hc.groupID), "the outer search must hold a permit of the group's bucket, and the other search one of alice's")

				hc.nodes["m1"].Holds().Release(probe.Acquired)
				r := <-outer
				require.Equal(t, want, r.status, r.body)
				synctest.Wait()
				require.Equal(t, 1, hc.permitsHeld("m1", hc.groupID), "the outer search must release exactly one permit")
				require.Equal(t, uint64(map[int]int{http.StatusOK: 0, http.StatusTooManyRequests: 1}[want]), hc.throttledCount("m1", hc.groupID))
				disconnect()
				<-other
			})
		})
	}
}

// A nested search fails in two ways here: its index is missing, or a rule sets the workloadGroupId header
// a second time. Each time, the parent fails too.
func TestFailedNestedSearchFailsItsParent(t *testing.T) {
	withHTTPCluster(t, "m1", wlm.ProfileReviewed, 5, nil, func(hc *httpCluster) {
		r := hc.send("m1", http.MethodPost, "/logs/_search", strings.Replace(termsLookupBody, `"index":"logs"`, `"index":"gone"`, 1))
		require.Equal(t, http.StatusNotFound, r.status)
		kind, reason := r.errorTypeAndReason(t)
		require.Equal(t, "index_not_found_exception: no such index [gone]", kind+": "+reason)
		require.Equal(t, coordinator.GroupOutcomes{Group: hc.groupID, Failed: 1}, hc.outcomes("m1", hc.groupID))

		hc.mustPropose("m1", &cluster.CreateRule{Rule: cluster.Rule{ID: hc.nodes["m1"].NewID(), Description: "all", WorkloadGroup: hc.groupID, IndexPatterns: []string{"logs*"}}})
		hc.nodes["m1"].Coordinator().RefreshRules()
		r = hc.send("m1", http.MethodPost, "/logs/_search", termsLookupBody, "X-Opaque-Id", "tagged by the rule")
		require.Equal(t, http.StatusBadRequest, r.status, "tagging the nested search a second time must fail, as in OpenSearch issue 22927")
		_, reason = r.errorTypeAndReason(t)
		require.Equal(t, "value for key [workloadGroupId] already present", reason)
	})
}
