package coordinator

import (
	"context"

	"github.com/wlmsim/wlmsim/cluster/wire"
)

// runDFS runs the first phase of dfs_query_then_fetch, which costs a round trip and a task in the search
// pool for each shard. It returns the plan for the query phase, which searches the same shard copies
// that succeeded in this phase.
func (s *search) runDFS(ctx context.Context, p *plan) (*plan, error) {
	request := wire.SearchRequest{
		Headers: s.headers(ctx),
		Search:  s.name,
		Group:   s.taggedGroup(),
		Phase:   wire.DFS,
		Task:    s.task.ID().Number,
		Timeout: s.limits.timeout,
	}
	calls, err := s.fanOut(ctx, p.calls(request, s.limits.concurrency), s.limits.concurrency)
	if err != nil {
		return nil, err
	}
	results, failures := collectResults(calls)
	next := planOf(placedShards(results))
	next.totalShards = p.totalShards
	next.missing = p.allFailures(failures)
	return next, phaseError(phaseDFS, len(results), next.missing, s.allowsPartial())
}
