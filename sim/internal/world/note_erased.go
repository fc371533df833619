package world

import (
	"slices"
	"sync"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/coordinator"
)

// erasedShards has the shards of a cluster that OpenSearch would have lost for good, because all their copies were on
// lost disks at once. It is safe for concurrent use.
type erasedShards struct {
	mu      sync.Mutex
	byIndex map[string][]int // The keys are UUIDs, since an index that is created again has new shards.
}

func (e *erasedShards) add(index *cluster.Index, shard int) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.byIndex == nil {
		e.byIndex = map[string][]int{}
	}
	e.byIndex[index.UUID] = append(e.byIndex[index.UUID], shard)
}

func (e *erasedShards) of(index *cluster.Index) []int {
	e.mu.Lock()
	defer e.mu.Unlock()
	return slices.Clone(e.byIndex[index.UUID])
}

func (e *erasedShards) isEmpty() bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	return len(e.byIndex) == 0
}

// stateForNotes returns the node's cluster state, or an empty one if the node is down or takes no notes.
func (m *member) stateForNotes() *cluster.State {
	if inc := m.current.Load(); inc != nil && inc.takesNotes() {
		return inc.node.State()
	}
	return cluster.Empty()
}

// recordErasedShards is called when the node has lost its disk, with its last cluster state.
func (m *member) recordErasedShards(state *cluster.State) {
	hasDisk := func(node string) bool {
		holder := m.w.member(node)
		return holder == nil || !holder.wantsNewDisk.Load()
	}
	for _, index := range state.Indices() {
		for shard := range index.Shards() {
			if !slices.ContainsFunc(index.Copies(shard), hasDisk) {
				m.cluster.erased.add(index, shard)
			}
		}
	}
}

// noteErasedShards tells the observer if a search was served from one of the cluster's [erasedShards].
func (inc *incarnation) noteErasedShards(r *coordinator.Request, response *coordinator.Response) {
	// A scroll or a point in time names no index, and has lost its contexts on a restarted node anyway.
	erased := &inc.m.cluster.erased
	if response == nil || r.ScrollID != "" || r.PointID != "" || erased.isEmpty() {
		return
	}
	shards, err := coordinator.ShardsOf(inc.node.State(), r)
	if err != nil {
		return // The index was deleted during the search.
	}
	for index, searched := range shards {
		for _, shard := range erased.of(index) {
			hasFailed := func(f coordinator.ShardFailure) bool { return f.Index == index.Name && f.Shard == shard }
			if slices.Contains(searched, shard) && !slices.ContainsFunc(response.Shards.Failures, hasFailed) {
				inc.m.w.observer.ServedLostShard()
			}
		}
	}
}
