package coordinator_test

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/wire"
	"github.com/wlmsim/wlmsim/coordinator"
	"github.com/wlmsim/wlmsim/datanode"
	"github.com/wlmsim/wlmsim/internal/goruntime/synctest"
)

// newReplicatedWorld returns a world whose index copied has three shards with two copies each: shard 0 on
// d1 and d2, 1 on d2 and d3, 2 on d3 and d1. failing nodes answer with an error.
func newReplicatedWorld(t *testing.T, failing *[]string, o options) *world {
	o.peers = func(next coordinator.Peers) coordinator.Peers {
		return peers(func(ctx context.Context, node string, r *wire.SearchRequest) (*wire.SearchAnswer, error) {
			if contains(*failing, node) {
				return nil, errors.New("it is down")
			}
			return next.Search(ctx, node, r)
		})
	}
	w := newWorld(t, o)
	w.apply(&cluster.CreateIndex{Name: "copied", Shards: 3, Replicas: 1, ServiceTime: cluster.ServiceTime{Distribution: cluster.Constant, Mean: 10 * time.Millisecond}})
	return w
}

func TestShardIsUnavailableOnlyIfAllItsNodesAreRemoved(t *testing.T) {
	s := cluster.Empty()
	for _, command := range []cluster.Command{
		&cluster.PutNode{Node: cluster.Node{Name: "d1", ID: "1", Roles: []cluster.Role{cluster.Data}}},
		&cluster.PutNode{Node: cluster.Node{Name: "d2", ID: "2", Roles: []cluster.Role{cluster.Data}}},
		&cluster.CreateIndex{Name: "logs", UUID: "l", Shards: 1, Replicas: 1},
	} {
		var err error
		s, err = cluster.Apply(s, command)
		require.NoError(t, err)
	}

	for _, removed := range [][]string{nil, {"d1"}, {"d2"}, {"d1", "d2"}} {
		c := coordinator.New(coordinator.Config{Removed: func(node string) bool { return slices.Contains(removed, node) }})
		defer c.Close()
		shards, _, err := c.Locate(s, &coordinator.Request{Index: "logs"})
		require.NoError(t, err)
		require.Equal(t, len(removed) == 2, shards[0].Unavailable, "removed: %v", removed)
	}
}

func TestAShardThatFailsIsSearchedOnTheNodeWithItsReplica(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		failing := []string{}
		w := newReplicatedWorld(t, &failing, options{})
		whole := requireCompleted(t, w.search(t.Context(), coordinator.Request{Index: "copied", Size: 20}))

		for _, node := range []string{"d1", "d2", "d3"} {
			failing = []string{node}
			r := requireCompleted(t, w.search(t.Context(), coordinator.Request{Index: "copied", Size: 20}))
			require.Equal(t, whole.Hits, r.Hits, "without %s", node)
			require.Equal(t, coordinator.ShardSummary{Total: 3, Successful: 3}, r.Shards)
		}

		failing = []string{"d1", "d2"}
		r := requireCompleted(t, w.search(t.Context(), coordinator.Request{Index: "copied"}))
		require.Equal(t, []int{3, 2, 1}, []int{r.Shards.Total, r.Shards.Successful, r.Shards.Failed}, "shard 0 has no other copy")
	})
}

func TestACopyOnABusyNodeIsAvoided(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		failing := []string{}
		w := newReplicatedWorld(t, &failing, options{pool: datanode.Config{Workers: 2, Queue: 1000}})
		for range 5 { // every node is known
			requireCompleted(t, w.search(t.Context(), coordinator.Request{Index: "copied"}))
		}

		// Searches of its shards keep d2 busy.
		for range 20 {
			for range 10 {
				w.start(t.Context(), coordinator.Request{Index: "copied", Preference: "_shards:0,1|_only_nodes:d2", ServiceTime: 200 * time.Millisecond})
			}
			time.Sleep(100 * time.Millisecond)
		}
		before := w.nodes["d2"].Stats()

		began := time.Now()
		for range 20 {
			requireCompleted(t, w.search(t.Context(), coordinator.Request{Index: "copied"}))
		}

		require.Less(t, time.Since(began), time.Second, "d2 has %d tasks in its queue", before.Queued)
	})
}

func TestAPreferenceSelectsACopy(t *testing.T) {
	failing := []string{}
	w := newReplicatedWorld(t, &failing, options{})
	nodes := func(preference string) (served []string) {
		before := map[string]uint64{}
		for name, d := range w.nodes {
			before[name] = d.Stats().Completed
		}
		requireCompleted(t, w.search(t.Context(), coordinator.Request{Index: "copied", Preference: preference}))
		for _, name := range []string{"d1", "d2", "d3"} {
			for range w.nodes[name].Stats().Completed - before[name] {
				served = append(served, name)
			}
		}
		return served
	}

	require.Equal(t, []string{"d1"}, nodes("_shards:0|_primary"))
	require.Equal(t, []string{"d2"}, nodes("_shards:0|_replica"))
	require.Equal(t, []string{"d2"}, nodes("_shards:0|_only_nodes:d2,d3"))
	require.Equal(t, []string{"d2", "d2", "d3"}, nodes("_prefer_nodes:d2"))
	require.Equal(t, nodes("a session"), nodes("a session"))
}

type fullPool struct {
	coordinator.Pool
	err error
}

func (p fullPool) Merge(context.Context, int) error { return p.err }

// The coordinator merges on its own pool, after the shards have answered.
func TestSearchIsRejectedIfCoordinatorCannotMerge(t *testing.T) {
	full := cluster.Errorf(cluster.TooMany, "rejected execution")
	w := newWorld(t, options{config: coordinator.Config{Pool: fullPool{datanode.New(datanode.Config{}), full}}})
	w.createGroup("g", cluster.ByGroup, 1)

	a := w.search(t.Context(), searchIn("one", "g"))

	var failure *coordinator.SearchError
	require.ErrorAs(t, a.err, &failure)
	require.Equal(t, coordinator.SearchError{Phase: "fetch", Cause: full}, *failure)
	require.EqualValues(t, 6, w.asked.Load(), "every shard has answered")
	require.Equal(t, coordinator.GroupOutcomes{Group: "id-g", Failed: 1}, w.outcomes("g"))
	w.requireIdle()
}

func TestAShardThatCannotLoadItsHitsIsMissing(t *testing.T) {
	w := newWorld(t, options{peers: func(next coordinator.Peers) coordinator.Peers {
		return peers(func(ctx context.Context, node string, r *wire.SearchRequest) (*wire.SearchAnswer, error) {
			if r.Phase == wire.Fetch && node == "d2" {
				return nil, errors.New("its queue is full")
			}
			return next.Search(ctx, node, r)
		})
	}})
	r := searchIn("one", "g")
	r.Size = 100

	response := requireCompleted(t, w.search(t.Context(), r))
	require.Equal(t, []string{"d2"}, nodesOf(response.Shards.Failures))

	whole := newWorld(t, options{})
	require.Less(t, len(response.Hits), len(requireCompleted(t, whole.search(t.Context(), r)).Hits))

	r.AllowPartial = new(false)
	var failure *coordinator.SearchError
	require.ErrorAs(t, w.search(t.Context(), r).err, &failure)
	require.Equal(t, []string{"fetch", coordinator.PartialFailure}, []string{failure.Phase, failure.Reason})
}

// The invariant clients_isolated seeks a cause for each failure that is marked so.
func TestFailureSaysThatItsNodeWasRemoved(t *testing.T) {
	var removed atomic.Bool
	config := coordinator.Config{Removed: func(node string) bool { return node == "d2" && removed.Load() }}
	inBubble(t, options{config: config}, func(t *testing.T, w *tracedWorld) {
		first := requireCompleted(t, w.search(t.Context(), coordinator.Request{Scroll: time.Minute, Size: 1}))
		removed.Store(true)

		page := requireCompleted(t, w.search(t.Context(), coordinator.Request{ScrollID: first.ScrollID}))
		var strict *coordinator.SearchError
		require.ErrorAs(t, w.search(t.Context(), coordinator.Request{AllowPartial: new(false)}).err, &strict)

		for _, failures := range [][]coordinator.ShardFailure{page.Shards.Failures, strict.Failures} {
			require.NotEmpty(t, failures)
			for _, f := range failures {
				require.Equal(t, "d2", f.Node)
				require.True(t, f.NodeRemoved)
			}
		}
	})
}
