package load

import (
	"slices"

	"github.com/wlmsim/wlmsim/sim/scenario"
)

// IgnoresSeed reports whether the fast model gives the same result for a file with every seed. The file must have
// its defaults filled in. down names a node that is out of service, or is "". In doubt, it returns false.
//
// The seed decides latencies, the choices of each [Plan], and the IDs of groups, which select the owners of a
// shared limit. Whoever adds a random choice must add it here; a property test in package fastmodel checks that.
func IgnoresSeed(f *scenario.File, down string) bool {
	hasSharedLimit := func(g scenario.Group) bool { return g.SharedLimit > 0 }
	if f.Cluster.Latency.Min != f.Cluster.Latency.Max || slices.ContainsFunc(f.Groups, hasSharedLimit) {
		return false
	}
	return !slices.ContainsFunc(NewPlans(f, 0, down), (*Plan).usesSeed)
}

// usesSeed reports whether the seed can change a search's start, service time, node or backoff. It returns true
// for every load that does not replay a trace.
func (p *Plan) usesSeed() bool {
	hasJitter := p.spec.Retry != nil && p.spec.Retry.Jitter != "none"
	if p.spec.Trace == "" || hasJitter {
		return true
	}
	lacksTime := func(row scenario.Traced) bool { return row.Duration <= 0 && row.ServiceTime < 0 }
	return slices.ContainsFunc(p.rows, lacksTime) || p.DrawsNodes()
}

// DrawsNodes reports whether the seed chooses the coordinator of any search in the trace that a plan replays.
func (p *Plan) DrawsNodes() bool {
	lacksNode := func(row scenario.Traced) bool { return p.via.traced == nil || !slices.Contains(p.via.nodes, row.Node) }
	return p.via.random && len(p.via.nodes) > 1 && slices.ContainsFunc(p.rows, lacksNode)
}
