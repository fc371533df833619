package queue

import (
	"context"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/cluster/wire"
	"github.com/wlmsim/wlmsim/coordinator"
	"github.com/wlmsim/wlmsim/coordinator/rest"
	"github.com/wlmsim/wlmsim/datanode"
	"github.com/wlmsim/wlmsim/internal/dispatch"
	"github.com/wlmsim/wlmsim/sim/internal/load"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// kind is what a coordinator does for the searches of an index in a group.
type kind struct {
	group       string // ID
	groupName   string
	clients     *load.Tally // of the group
	status      int         // of a search that fails without asking for shards, or 0
	shards      []*shard
	missing     int     // shards whose only copy is on the node that is down
	shared      bool    // its group has a shared limit
	size        int     // hits to fetch
	lowestScore float64 // that is fetched if all shards respond
	replicated  bool
	concurrency int  // of its shards on a node; see [dispatch.Limit]
	crowded     bool // a node has more of them
	partial     bool
	timeout     time.Duration // after which shards stop their work
	cancelAfter time.Duration
}

// kindKey is all that a [kind] depends on within a load.
type kindKey struct{ index, header, assigned string }

// shard is a shard that a search asks for.
type shard struct {
	wire.ShardID
	copies  []string // nodes
	service cluster.ServiceTime
	scores  []float64 // of its hits, descending
}

// kindOf has a real coordinator carry out such a search on idle nodes, and notes what that
// asks for.
func (m *model) kindOf(ctx context.Context, spec *scenario.Load, s *load.Request) *kind {
	k := &kind{partial: m.state.AllowPartialResults()}
	if spec.AllowPartial != nil {
		k.partial = *spec.AllowPartial
	}
	request := s.Decoded(m.ids.Group(s.Group))
	request.SlowestShard = 0
	request.ID, request.ServiceTime, request.Service = "kind", 0, cluster.ServiceTime{}
	seen := &rehearsal{model: m, scores: map[wire.ShardID][]float64{}}
	c := coordinator.New(coordinator.Config{
		Node: m.state.Nodes()[0].Name, States: m, Peers: seen, Pool: datanode.New(datanode.Config{}), Throttle: m.idle,
		Probe: probe.New("", probe.HookFunc(func(e probe.Event) {
			if e.Step == probe.CoordinatorRead {
				k.group = e.Group
			}
		})),
	})
	if _, err := c.Search(ctx, request); err != nil {
		k.status, _, _ = rest.Explain(err)
	}
	k.timeout, k.cancelAfter, k.concurrency = coordinator.LimitsOf(&request, m.state.Group(k.group), m.state)
	if g := m.state.Group(k.group); g != nil {
		k.groupName, k.clients = g.Name, m.groups.of(g.Name)
		k.shared = g.Throttling != nil && g.Throttling.SharedLimit != nil
	}
	held := map[string]int{}
	slices.SortFunc(seen.shards, wire.ShardID.Compare) // the requests came in any order
	for _, id := range seen.shards {
		x := m.state.Index(id.Index)
		one := &shard{ShardID: id, copies: x.Copies(id.Shard), service: x.ServiceTime, scores: seen.scores[id]}
		if one.copies = slices.DeleteFunc(one.copies, func(name string) bool { return name == m.down }); len(one.copies) == 0 {
			k.missing++
			continue
		}
		if s.Service.Distribution != "" {
			one.service = s.Service
		}
		k.shards, k.replicated = append(k.shards, one), k.replicated || len(one.copies) > 1
		for _, name := range one.copies {
			held[name]++
			k.crowded = k.crowded || held[name] > k.concurrency
		}
	}
	k.concurrency = dispatch.Limit(len(k.shards), k.concurrency)
	if len(seen.shards) > 1 { // a single shard loads its hits with the query
		k.size = *spec.Size
	}
	k.lowestScore = lowestScore(k.shards, k.size)
	return k
}

// lowestScore returns the score that a hit needs to be among the best of some shards.
func lowestScore(shards []*shard, size int) float64 {
	var scores []float64
	for _, x := range shards {
		scores = append(scores, x.scores...)
	}
	if size == 0 || len(scores) == 0 {
		return math.Inf(1)
	}
	slices.Sort(scores)
	return scores[max(0, len(scores)-size)]
}

// rehearsal implements [coordinator.Peers] for a search, and notes its requests.
type rehearsal struct {
	*model
	mu     sync.Mutex
	shards []wire.ShardID
	scores map[wire.ShardID][]float64
}

// Search implements [coordinator.Peers].
func (r *rehearsal) Search(ctx context.Context, node string, q *wire.SearchRequest) (*wire.SearchAnswer, error) {
	answer, err := datanode.New(datanode.Config{Node: node, States: r.State}).Search(ctx, "", q)
	if err != nil || !q.Phase.Searches() {
		return answer, err
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.shards = append(r.shards, q.Shards...)
	for _, x := range answer.Shards {
		for _, hit := range x.Hits {
			r.scores[x.Shard] = append(r.scores[x.Shard], hit.Score)
		}
	}
	return answer, nil
}
