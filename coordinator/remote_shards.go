package coordinator

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/wlmsim/wlmsim/cluster/wire"
)

// searchAllShards runs a cross-cluster search by sending shard requests to remote data nodes as it does
// to local ones. No remote coordinator takes part, so the remote clusters apply neither their
// auto-tagging rules nor their throttle to the search.
func (s *search) searchAllShards(ctx context.Context) (*Response, error) {
	makePlan := s.planAcrossClusters
	if s.contexts != nil {
		makePlan = s.planRemoteContexts
	}
	p, err := makePlan(ctx)
	if err != nil {
		return nil, err
	}
	s.request.Stored = slices.Concat(s.request.Stored, s.cross.storedIndices())
	response, err := s.searchShards(ctx, p)
	if failed, ok := errors.AsType[*SearchError](err); ok {
		unqualifyNodes(failed.Failures)
	} else if err == nil {
		unqualifyNodes(response.Shards.Failures)
	}
	return response, err
}

// unqualifyNodes removes the cluster alias from the node names of failures.
func unqualifyNodes(failures []ShardFailure) {
	for i, f := range failures {
		failures[i].Node = strings.TrimPrefix(f.Node, aliasOf(f.Index)+":")
	}
}

// planAcrossClusters requests the shard locations from each remote cluster, and returns a plan
// with the shards of all clusters.
func (s *search) planAcrossClusters(ctx context.Context) (*plan, error) {
	x := s.cross
	RunEach(len(x.legs), len(x.legs), func(i int) {
		s.sendLeg(ctx, x.legs[i], &RemoteRequest{Locate: s.legRequest(x.legs[i])})
	})
	legs, err := x.collectLegs()
	var shards []PlacedCopies
	var missing []ShardFailure
	if err == nil && x.local != nil {
		shards, missing, err = s.coordinator.Locate(s.state, s.localRequest())
	}
	if err != nil {
		return nil, err
	}
	for _, l := range legs {
		for _, shard := range l.response.Located {
			shard.Index = l.qualify(shard.Index)
			for i, node := range shard.Nodes {
				shard.Nodes[i] = l.qualify(node)
			}
			shards = append(shards, shard)
		}
		l.qualifyFailures(l.response.Missing)
		missing = append(missing, l.response.Missing...)
	}
	return planOfCopies(shards, missing), nil
}

// planRemoteContexts returns the plan for an open scroll or point in time that has remote shards. If a
// remote cluster is unreachable and has skip_unavailable, a point-in-time search leaves out its shards.
// A scroll fails regardless of that setting.
func (s *search) planRemoteContexts(ctx context.Context) (*plan, error) {
	shards := slices.Clone(s.contexts.Shards)
	for _, l := range s.cross.legs {
		err := s.coordinator.config.Remotes.Connect(context.WithoutCancel(ctx), l.Alias)
		if err == nil {
			continue
		}
		if s.isScroll() || !l.SkipUnavailable {
			return nil, err
		}
		s.cross.skipped = append(s.cross.skipped, l.Alias)
		shards = slices.DeleteFunc(shards, func(shard wire.PlacedShard) bool { return aliasOf(shard.Index) == l.Alias })
	}
	return planOf(shards), nil
}

// aliasOf returns the cluster alias of an index named ALIAS:NAME, or "" for a local index. Index names
// themselves cannot contain a colon.
func aliasOf(index string) string { return index[:max(0, strings.IndexByte(index, ':'))] }

// alias returns the alias of the remote cluster that the call goes to, or "" if it stays in this cluster.
func (c *shardCall) alias() string {
	if len(c.request.Shards) == 0 {
		return ""
	}
	return aliasOf(c.request.Shards[0].Index)
}

// sendRemoteCall sends a call to a data node of a remote cluster, through one of that cluster's gateway nodes.
func (s *search) sendRemoteCall(ctx context.Context, alias string, call *shardCall) (*wire.SearchAnswer, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	if call.request.Phase != wire.Free {
		ctx = context.WithoutCancel(ctx) // as in OpenSearch, a cancellation does not reach remote tasks
	}
	prefix := alias + ":"
	r := call.request
	r.Shards = slices.Clone(r.Shards)
	for i := range r.Shards {
		r.Shards[i].Index = strings.TrimPrefix(r.Shards[i].Index, prefix)
	}
	request := &RemoteRequest{Name: s.name, Shards: &r, Node: strings.TrimPrefix(call.node, prefix)}
	response, err := s.coordinator.config.Remotes.Send(ctx, alias, request)
	if err != nil {
		return nil, err
	}
	for i := range response.Shards.Shards {
		shard := &response.Shards.Shards[i].Shard
		shard.Index = prefix + shard.Index
	}
	return response.Shards, nil
}
