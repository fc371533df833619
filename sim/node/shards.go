package node

import (
	"context"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/wire"
)

// searchShards passes a shard request to this node's data node.
//
// Until the node has caught up after its start, an index that it lacks may well exist. The shards of such an index
// are then reported as unavailable (503), which clients retry, instead of missing (404).
func (n *Node) searchShards(ctx context.Context, from string, r *wire.SearchRequest) (*wire.SearchAnswer, error) {
	// This comes before the search reads the cluster state, since the node can catch up during the search.
	knowsIndices := n.CaughtUp()
	answer, err := n.data.Search(ctx, from, r)
	if err != nil || knowsIndices {
		return answer, err
	}
	for i := range answer.Shards {
		result := &answer.Shards[i]
		if result.Failure != nil && result.Failure.Kind == cluster.IndexNotFound {
			result.Failure = cluster.Errorf(wire.ShardNotFound,
				"shard %v is not available: node [%s] has not caught up with the cluster since it started",
				r.Shards[i], n.config.Name)
		}
	}
	return answer, nil
}
