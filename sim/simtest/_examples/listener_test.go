package examples

import (
	"context"
	"sync"
	"testing"
	"time"

	"github.com/wlmsim/wlmsim/applier"
	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/sim/interleave"
	"github.com/wlmsim/wlmsim/sim/simtest"
	"github.com/wlmsim/wlmsim/wlm"
)

// registry is a limiter that counts the throttled searches of each group. Its listener registers
// a group's counter, as in the pull request that added throttling to OpenSearch.
type registry struct {
	buggy bool

	mu        sync.Mutex
	held      map[wlm.Bucket]int
	throttled map[string]int // by the ID of each registered group
}

// clusterChanged is the listener. When it runs, searches can already see next.
func (r *registry) clusterChanged(_, next *cluster.State) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, g := range next.Groups() {
		if _, registered := r.throttled[g.ID]; !registered {
			r.throttled[g.ID] = 0
		}
	}
	return nil
}

func (r *registry) Acquire(_ context.Context, bucket wlm.Bucket, limit int) (release func(), ok bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.held[bucket] >= limit {
		r.countLocked(bucket.Group)
		return nil, false
	}
	r.held[bucket]++
	return func() {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.held[bucket]--
	}, true
}

// countLocked counts a throttled search. During the registration lag its group has no counter
// yet, and the buggy version falls back to that of the default group.
func (r *registry) countLocked(group string) {
	if _, registered := r.throttled[group]; registered {
		r.throttled[group]++
	} else if r.buggy {
		r.throttled[cluster.DefaultGroupID]++
	}
}

func (r *registry) throttledIn(group string) int {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.throttled[group]
}

func TestListenerBuggy(t *testing.T) { testRegistrationLag(t, true) }
func TestListenerFixed(t *testing.T) { testRegistrationLag(t, false) }

// Two searches race with the creation of their group.
func testRegistrationLag(t *testing.T, buggy bool) {
	interleave.Test(t, interleave.Options{Schedules: 2000}, func(t testing.TB) {
		var r *registry
		node := simtest.Node(t, simtest.Options{
			Profile: "reviewed", // 3.10 applies a cluster's first limit late
			Plugin: func(context.Context, string) simtest.Plugin {
				r = &registry{buggy: buggy, held: map[wlm.Bucket]int{}, throttled: map[string]int{}}
				return simtest.Plugin{Limiter: r, Listeners: []applier.Listener{{Name: "registry", Change: r.clusterChanged}}}
			},
		})

		var actors sync.WaitGroup
		actors.Go(func() { node.Ask("put_group: late, node_limit: 1, id: put") })
		for range 2 {
			actors.Go(func() { node.Search(simtest.Search{Group: "late", Takes: time.Second}).Wait() })
		}
		actors.Wait()

		if n := r.throttledIn(cluster.DefaultGroupID); n > 0 {
			t.Errorf("the default group has no limit, but its count of throttled searches is %d", n)
		}
	})
}
