package coordinator

import (
	"context"
	"slices"

	"github.com/wlmsim/wlmsim/internal/dispatch"
)

// queryCalls returns the calls of the query phase. The slowest shard gets a call of its own,
// the first to its node, so that it never waits for the other shards.
func (s *search) queryCalls(ctx context.Context, p *plan, limit int) []*call {
	if s.request.SlowestShard <= 0 || len(p.targets) == 0 {
		return p.calls(s.template(ctx), limit)
	}
	calls := p.calls(s.template(ctx), 1)
	node := calls[dispatch.SlowestShard(s.name, len(calls))].node
	first := slices.IndexFunc(calls, func(c *call) bool { return c.node == node })
	calls[first].request.ServiceTime = s.request.SlowestShard
	return calls
}
