package coordinator

import (
	"cmp"
	"slices"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/wire"
)

// plan assigns the shards of a search to data nodes.
type plan struct {
	targets []target                  // by node
	others  map[wire.ShardID][]string // further nodes with a copy, to try if a shard fails
	missing []ShardFailure            // shards without a usable copy
	shards  int                       // number of all shards, including missing ones
}

// target is a node and its shards.
type target struct {
	node   string
	shards []wire.ShardID // by index, then shard
}

// calls returns the calls of a plan, of which limit are made at a time to a node; 0: all. OpenSearch
// sends a request for each shard. Here the shards of a node share one where that makes no
// difference: if the limit is not exceeded and no shard has another copy.
func (p *plan) calls(r wire.SearchRequest, limit int) (calls []*call) {
	apart := len(p.others) > 0 || limit > 0 && p.shards > limit
	calls = make([]*call, 0, p.shards)
	for _, t := range p.targets {
		if r.Shards = t.shards; !apart {
			calls = append(calls, &call{node: t.node, request: r})
			continue
		}
		for r.Shards = range slices.Chunk(t.shards, 1) {
			calls = append(calls, &call{node: t.node, request: r, others: p.others[r.Shards[0]]})
		}
	}
	return calls
}

// PlacedCopies is a shard and the nodes that have a copy, in the order in which a search
// tries them.
type PlacedCopies struct {
	wire.ShardID
	Nodes []string
}

// plan returns the plan of the search for the state that it read.
func (s *search) plan() (*plan, error) {
	if s.contextsErr != nil {
		return nil, s.contextsErr
	}
	if s.contexts != nil {
		return planOf(s.contexts.Shards), nil
	}
	return s.c.newPlan(s.state, &s.request)
}

func (c *Coordinator) newPlan(s *cluster.State, r *Request) (*plan, error) {
	shards, missing, err := c.Locate(s, r)
	return planOfCopies(shards, missing), err
}

// Locate returns the shards of a search in this cluster, and those without a usable copy.
func (c *Coordinator) Locate(s *cluster.State, r *Request) (shards []PlacedCopies, missing []ShardFailure, err error) {
	preference, err := ParsePreference(r.Preference)
	if err != nil {
		return nil, nil, err
	}
	indices, err := s.MatchIndicesBy(r.Index, r.Options)
	if err != nil {
		return nil, nil, err
	}
	replicated := false
	for _, x := range indices {
		chosen := routed(r.Routing, x.Shards())
		shards = slices.Grow(shards, x.Shards())
		for shard, node := range x.ShardNodes {
			if preference.shards != nil && !slices.Contains(preference.shards, shard) || chosen != nil && !slices.Contains(chosen, shard) {
				continue
			}
			nodes, why := preference.pick(s, c.config.Node, x, shard)
			switch {
			case why == nil:
				shards = append(shards, PlacedCopies{wire.ShardID{Index: x.Name, Shard: shard}, nodes})
				replicated = replicated || len(nodes) > 1
			case why.Kind == cluster.IllegalArgument:
				return nil, nil, why
			default:
				missing = append(missing, ShardFailure{shard, x.Name, node, why})
			}
		}
	}
	if replicated && preference.free() {
		c.copies.Order(shards)
	}
	return shards, missing, nil
}

// planOfCopies returns a plan that asks the first node of each shard.
func planOfCopies(shards []PlacedCopies, missing []ShardFailure) *plan {
	first, others := make([]wire.PlacedShard, len(shards)), map[wire.ShardID][]string{}
	for i, s := range shards {
		first[i] = wire.PlacedShard{Node: s.Nodes[0], ShardID: s.ShardID}
		if len(s.Nodes) > 1 {
			others[s.ShardID] = s.Nodes[1:]
		}
	}
	p := planOf(first)
	p.others = others
	p.missing, p.shards = missing, p.shards+len(missing)
	return p
}

// planOf returns the plan for shards with known nodes.
func planOf(shards []wire.PlacedShard) *plan {
	p := &plan{shards: len(shards), targets: make([]target, 0, min(len(shards), 16))}
	for _, x := range shards {
		i, known := slices.BinarySearchFunc(p.targets, x.Node, func(t target, node string) int { return cmp.Compare(t.node, node) })
		if !known {
			p.targets = slices.Insert(p.targets, i, target{node: x.Node})
		}
		p.targets[i].shards = append(p.targets[i].shards, x.ShardID)
	}
	return p
}

// everyDataNode returns a plan with all data nodes and no shards.
func everyDataNode(s *cluster.State) *plan {
	p := &plan{}
	for _, n := range s.Nodes() {
		if n.Has(cluster.Data) {
			p.targets = append(p.targets, target{node: n.Name})
		}
	}
	return p
}
