package wlm_test

import (
	"context"
	"fmt"
	"slices"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/internal/goruntime/synctest"
	"github.com/wlmsim/wlmsim/wlm"
)

// queuedNode is a throttle of profile 3.11, whose group "g" has a request queue.
type queuedNode struct {
	t         testing.TB
	th        *wlm.Throttle
	state     *cluster.State                // the published state, for the test's goroutine
	published atomic.Pointer[cluster.State] // the same, for the throttle's timer
}

func newQueuedNode(t testing.TB, by cluster.Attribute, limit int64, size int) *queuedNode {
	g := group("g", by, limit)
	g.Queue = &cluster.Queue{SizePerBucket: size}
	switches := profileSwitches(t, wlm.Profile311)
	n := &queuedNode{t: t, state: stateForProfile(t, switches, g)}
	n.published.Store(n.state)
	n.th = newThrottle(t, wlm.Config{Switches: switches, Published: n.published.Load}, n.state)
	return n
}

// arrive returns the permit of a new search that has read a state, or nil if the search is throttled.
func (n *queuedNode) arrive(read *cluster.State, user string) *wlm.Permit {
	p := new(wlm.Permit)
	if n.th.Admit(asUser(user), read, "g", "search", nil, p) != nil {
		return nil
	}
	return p
}

// publish publishes a new node_limit, and returns the function that notifies the throttle's listener.
func (n *queuedNode) publish(limit int64) (notify func()) {
	prev := n.state
	update := cluster.UpdateGroup{Name: "g", Throttling: cluster.ThrottlingPatch{NodeLimit: cluster.Give(limit)}}
	n.state = apply(n.t, prev, n.th.Switches.DimensionKey.Update(update))
	next := n.state
	n.published.Store(next)
	return func() { require.NoError(n.t, n.th.ClusterChanged(prev, next)) }
}

// naiveQueue is a bucket with a request queue, on slices.
type naiveQueue struct {
	limit, size      int
	holders, waiters []*wlm.Permit
}

func (q *naiveQueue) settle() {
	for len(q.waiters) > 0 && len(q.holders) < q.limit {
		q.holders, q.waiters = append(q.holders, q.waiters[0]), q.waiters[1:]
	}
}

func TestQueueBehavesLikeANaiveOne(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		rapid.SyncTest(rt, func(rt *rapid.T) {
			want := naiveQueue{limit: rapid.IntRange(1, 3).Draw(rt, "limit"), size: rapid.IntRange(1, 4).Draw(rt, "size")}
			n := newQueuedNode(t, cluster.ByGroup, int64(want.limit), want.size)
			take := func(from *[]*wlm.Permit) *wlm.Permit {
				if len(*from) == 0 {
					rt.Skip("no such search")
				}
				i := rapid.IntRange(0, len(*from)-1).Draw(rt, "which")
				p := (*from)[i]
				*from = slices.Delete(*from, i, i+1)
				return p
			}
			cancelled, cancel := context.WithCancel(context.Background())
			cancel()

			rt.Repeat(map[string]func(*rapid.T){
				"arrive": func(rt *rapid.T) {
					p := n.arrive(n.state, "u")
					require.Equal(rt, len(want.waiters) == want.size, p == nil, "a search is throttled only by a full queue")
					if p != nil {
						want.waiters = append(want.waiters, p)
					}
				},
				"release": func(*rapid.T) { take(&want.holders).Release() },
				"cancel": func(rt *rapid.T) {
					_, err := n.th.Await(cancelled, take(&want.waiters))
					require.ErrorIs(rt, err, context.Canceled)
				},
				"change the limit": func(rt *rapid.T) {
					want.limit = rapid.IntRange(1, 3).Draw(rt, "new limit")
					n.publish(int64(want.limit))()
				},
				"": func(rt *rapid.T) {
					want.settle()
					for _, p := range want.holders {
						require.True(rt, p.Held())
					}
					require.False(rt, slices.ContainsFunc(want.waiters, (*wlm.Permit).Held))
					require.EqualValues(rt, len(want.waiters), stats(t, n.th, "g").Queue.Current)
				},
			})

			for _, p := range slices.Concat(want.waiters, want.holders) {
				p.Release()
			}
			require.Zero(rt, n.th.Entries())
		})
	})
}

func TestWaiterThatIsCancelledAsItGetsItsPermitPassesItOn(t *testing.T) {
	n := newQueuedNode(t, cluster.ByGroup, 1, 2)
	holder, unlucky, next := n.arrive(n.state, "u"), n.arrive(n.state, "u"), n.arrive(n.state, "u")
	ctx, cancel := context.WithCancel(t.Context())
	holder.Release()
	cancel()

	_, err := n.th.Await(ctx, unlucky)
	require.ErrorIs(t, err, context.Canceled)
	require.False(t, unlucky.Held())
	require.True(t, next.Held())
}

func TestSearchThatHasReadAHigherLimitOvertakesTheWaiters(t *testing.T) {
	n := newQueuedNode(t, cluster.ByGroup, 2, 1)
	higher := n.state
	n.publish(1)()
	holder, waiter := n.arrive(n.state, "u"), n.arrive(n.state, "u")
	defer holder.Release()
	defer waiter.Release()

	require.True(t, n.arrive(higher, "u").Held())
	require.False(t, waiter.Held())
}

func TestSweepActsOnALimitWhoseListenerIsLate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newQueuedNode(t, cluster.ByGroup, 1, 1)
		n.arrive(n.state, "u")
		waiter := n.arrive(n.state, "u")
		n.publish(2)

		wait, err := n.th.Await(t.Context(), waiter)
		require.NoError(t, err)
		require.Equal(t, n.state.EnforcementInterval(), wait.Took)
		require.True(t, waiter.Held())
	})
}

func TestAGroupHasRoomForAThousandWaitersInAllItsBuckets(t *testing.T) {
	n := newQueuedNode(t, cluster.ByUsername, 1, 600)
	admitted := 0
	for _, user := range []string{"alice", "bob"} {
		for range 601 {
			if p := n.arrive(n.state, user); p != nil {
				admitted++
				defer p.Release()
			}
		}
	}
	require.Equal(t, 2+1000, admitted)
	require.EqualValues(t, 200, stats(t, n.th, "g").Queue.Rejections)
}

// BenchmarkQueue lets one search join a queue and another leave it with a permit, so that the queue keeps its length.
func BenchmarkQueue(b *testing.B) {
	for _, waiters := range []int{1, 999} {
		b.Run(fmt.Sprint("waiters=", waiters), func(b *testing.B) {
			n := newQueuedNode(b, cluster.ByGroup, 1, cluster.MaxQueued)
			ring := make([]wlm.Permit, waiters+2) // the holder, the waiters, and room for a newcomer
			ctx := context.Background()
			join := func(i int) {
				if err := n.th.Admit(ctx, n.state, "g", "search", nil, &ring[i%len(ring)]); err != nil {
					b.Fatal(err)
				}
			}
			for i := range waiters + 1 {
				join(i)
			}

			b.ReportAllocs()
			for holder := 0; b.Loop(); holder++ {
				join(holder + waiters + 1)
				ring[holder%len(ring)].Release()
				if _, err := n.th.Await(ctx, &ring[(holder+1)%len(ring)]); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
