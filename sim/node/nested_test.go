package node_test

import (
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/coordinator"
	"github.com/wlmsim/wlmsim/internal/synctest"
	"github.com/wlmsim/wlmsim/sim/node"
	"github.com/wlmsim/wlmsim/wlm"
)

const lookup = `{"query":{"terms":{"user":{"index":"logs","path":"id","query":{"match_all":{}}}}}}`

// peak is the most permits that a bucket ever held.
type peak struct {
	mu   sync.Mutex
	most int
}

func (p *peak) Reach(e probe.Event) {
	if e.Step != probe.Acquired {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.most = max(p.most, e.Held)
}

// Guards against a nested search that is throttled by its own parent. A search whose query needs
// another one of its own group.
func TestASearchThatStartsASearch(t *testing.T) {
	for _, profile := range []string{wlm.ProfileSubmitted, wlm.ProfileReviewed, wlm.Profile310} {
		t.Run(profile, func(t *testing.T) {
			seen := &peak{}
			inSurface(t, "m1", profile, 1, func(c *node.Config) { c.Hooks = append(c.Hooks, seen) }, func(s *surface) {
				r := s.do("m1", http.MethodPost, "/logs/_search", lookup)
				synctest.Wait()
				s.requireNoPermit()
				if profile == wlm.Profile310 {
					require.Equal(t, http.StatusOK, r.status, r.body)
					require.Zero(t, s.throttledCount("m1", s.group))
					require.Equal(t, coordinator.GroupOutcomes{Group: s.group, Completed: 2}, s.outcomes("m1", s.group))
				} else {
					require.Equal(t, http.StatusTooManyRequests, r.status, r.body)
					kind, _ := r.failure(t)
					require.Equal(t, "rejected_execution_exception", kind)
					require.Equal(t, uint64(1), s.throttledCount("m1", s.group), "it is counted once")
					require.Equal(t, coordinator.GroupOutcomes{Group: s.group, Throttled: 1, Failed: 1}, s.outcomes("m1", s.group))
				}
				require.Equal(t, 1, seen.most)
				require.Equal(t, http.StatusOK, s.do("m1", http.MethodPost, "/logs/_search", "").status, "the permit is back")
			})
		})
	}
}

// Guards against a nested search that is throttled by its own parent. By the time of the lookup its
// bucket is another one, which is full.
func TestANestedSearchWhoseBucketIsFull(t *testing.T) {
	for profile, want := range map[string]int{wlm.ProfileReviewed: http.StatusTooManyRequests, wlm.Profile310: http.StatusOK} {
		t.Run(profile, func(t *testing.T) {
			inSurface(t, "m1", profile, 1, nil, func(s *surface) {
				s.holdStep("m1", probe.Acquired, probe.Filter{Search: "outer"})
				_, outer := s.start("m1", http.MethodPost, "/logs/_search", lookup, "workloadGroupId", s.group, "X-Opaque-Id", "outer")
				require.Len(t, s.nodes["m1"].Holds().Parked(probe.Acquired), 1)
				username := cluster.ByUsername
				patch := cluster.ThrottlingPatch{Attribute: cluster.Optional[cluster.Attribute]{Given: true, Value: &username}}
				if profile == wlm.Profile310 {
					patch = cluster.ThrottlingPatch{By: patch.Attribute}
				}
				s.mustPropose("m1", &cluster.UpdateGroup{Name: "g", Form: s.form(), Throttling: patch})
				leave, other := s.start("m1", http.MethodPost, "/logs/_search", costs("1h"))
				require.Equal(t, 2, s.held("m1", s.group), "the outer search in the group's bucket, another one in alice's")

				s.nodes["m1"].Holds().Release(probe.Acquired)
				r := <-outer
				require.Equal(t, want, r.status, r.body)
				synctest.Wait()
				require.Equal(t, 1, s.held("m1", s.group), "the outer permit is back, once")
				require.Equal(t, uint64(map[int]int{http.StatusOK: 0, http.StatusTooManyRequests: 1}[want]), s.throttledCount("m1", s.group))
				leave()
				<-other
			})
		})
	}
}

// Other ends of a nested search: its index is missing, it outlives the client,
// and a header that would be put twice.
func TestANestedSearchThatFailsFailsTheOuterOne(t *testing.T) {
	inSurface(t, "m1", wlm.ProfileReviewed, 5, nil, func(s *surface) {
		r := s.do("m1", http.MethodPost, "/logs/_search", strings.Replace(lookup, `"index":"logs"`, `"index":"gone"`, 1))
		require.Equal(t, http.StatusNotFound, r.status)
		kind, reason := r.failure(t)
		require.Equal(t, "index_not_found_exception: no such index [gone]", kind+": "+reason)
		require.Equal(t, coordinator.GroupOutcomes{Group: s.group, Failed: 1}, s.outcomes("m1", s.group))

		s.holdStep("m1", probe.DataNodeAnswer, probe.Filter{})
		leave, answer := s.start("m1", http.MethodPost, "/logs/_search", lookup)
		require.Equal(t, 2, s.held("m1", s.group))
		leave()
		<-answer
		time.Sleep(time.Second)
		s.nodes["m1"].Holds().Release(probe.DataNodeAnswer)
		time.Sleep(time.Second)
		require.Equal(t, coordinator.GroupOutcomes{Group: s.group, Failed: 1, Cancelled: 2}, s.outcomes("m1", s.group))

		s.mustPropose("m1", &cluster.CreateRule{Rule: cluster.Rule{ID: s.nodes["m1"].NewID(), Description: "all", WorkloadGroup: s.group, IndexPatterns: []string{"logs*"}}})
		s.nodes["m1"].Coordinator().RefreshRules()
		r = s.do("m1", http.MethodPost, "/logs/_search", lookup, "X-Opaque-Id", "tagged by the rule")
		require.Equal(t, http.StatusBadRequest, r.status, "OpenSearch issue 22927")
		_, reason = r.failure(t)
		require.Equal(t, "value for key [workloadGroupId] already present", reason)
	})
}
