package datanode

import (
	"context"

	"github.com/wlmsim/wlmsim/cluster/task"
	"github.com/wlmsim/wlmsim/cluster/wire"
)

// These are OpenSearch's action names for shard tasks, which the tasks API shows.
const (
	actionQuery  = "indices:data/read/search[phase/query]"
	actionFetch  = "indices:data/read/search[phase/fetch/id]"
	actionDFS    = "indices:data/read/search[phase/dfs]"
	actionScroll = "indices:data/read/search[phase/query/scroll]"
	actionOpen   = "indices:data/read/search[open_context]"
)

// headerOpaqueID is the header with which a client labels its request. The tasks API shows its value.
const headerOpaqueID = "X-Opaque-Id"

// beginTask registers a task for each shard of a request, or one task for a
// request without shards.
func (d *DataNode) beginTask(ctx context.Context, from string, r *wire.SearchRequest) (context.Context, *task.Task) {
	if d.config.Tasks == nil {
		return ctx, nil
	}

	spec := task.Spec{Action: actionQuery, Count: len(r.Shards), Describe: func(i int) string {
		if i >= len(r.Shards) {
			return ""
		}
		return "shardId[" + r.Shards[i].String() + "]"
	}}
	switch {
	case r.Phase == wire.OpenPoint:
		spec.Action = actionOpen
	case r.Phase == wire.Fetch:
		spec.Action = actionFetch
	case r.Phase == wire.DFS:
		spec.Action = actionDFS
	case r.Context != "" && r.Phase == wire.Query:
		spec.Action = actionScroll
	}

	if r.Task != 0 {
		spec.Parent = task.ID{Node: from, Number: r.Task}
		if n := d.config.States().Node(from); n != nil {
			spec.Parent.Node = n.ID
		}
	}
	for _, h := range r.Headers {
		if h.Name == headerOpaqueID {
			spec.OpaqueID = h.Value
		}
	}
	return d.config.Tasks.Begin(ctx, spec)
}
