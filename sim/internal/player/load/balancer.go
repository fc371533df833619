package load

import (
	"maps"
	"slices"
	"sort"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/internal/splitmix"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// ViaTraceOrEveryNode is a "via" that only package size can set, for a worst case. It is like [scenario.ViaTrace],
// but a search whose node the trace does not name needs a permit on every node; see [Plan.CountsOnEveryNode].
const ViaTraceOrEveryNode = "trace or every node"

// CountsOnEveryNode reports whether the search with the given number needs a permit on every node.
func (p *Plan) CountsOnEveryNode(number uint64) bool {
	return p.spec.Via.Word == ViaTraceOrEveryNode && p.rows[number].Node == ""
}

// balancer has the nodes that the requests of a load go to, and the random choices among them. It never changes
// during a run. The state that does change is in a [rotation].
type balancer struct {
	nodes  []string
	upTo   []float64 // cumulative weights of the nodes; nil: equal weights
	random bool
	pinned bool              // Each client has its own node, and leaves it only to fail over.
	traced []scenario.Traced // the rows of the trace, if the load takes its nodes from them; otherwise nil
	seed   splitmix.Stream

	// isProxy is true if a proxy such as nginx chooses the nodes, and not the client's own library.
	isProxy bool
}

func newBalancer(f *scenario.File, v *scenario.Via, all []string, rows []scenario.Traced, seed splitmix.Stream) balancer {
	b := balancer{nodes: all, random: v.Word == "random", seed: seed}
	// Weights normally mean that a proxy chooses the nodes. Package size combines them with "random", which no
	// file can do, to stand for clients that choose their own nodes.
	weightedProxy := len(v.Weights) > 0 && v.Word != "random"
	b.isProxy = v.Word == scenario.ViaBalancer || weightedProxy

	switch {
	case v.Word == scenario.ViaData:
		b.chooseAmong(hasRole(f, cluster.Data))
	case v.Word == scenario.ViaCoordinators:
		b.chooseAmong(hasRole(f, cluster.CoordinatingOnly))
	case v.Word == scenario.ViaBalancer:
		b.keep(hasRole(f, cluster.CoordinatingOnly))
		b.keep(hasRole(f, cluster.Data)) // This has an effect only if there was no coordinator.
	case v.Word == scenario.ViaTrace || v.Word == ViaTraceOrEveryNode:
		named := map[string]bool{}
		for i := range rows {
			named[rows[i].Node] = true
		}
		b.traced = rows
		b.pinned = true
		b.chooseAmong(func(name string) bool { return named[name] })
	case v.Word != "" && v.Word != "random" && v.Word != scenario.All:
		b.nodes = []string{v.Word}
		b.pinned = true
	case len(v.Nodes) > 0:
		b.nodes = v.Nodes
	case len(v.Weights) > 0:
		b.nodes, b.random = slices.Sorted(maps.Keys(v.Weights)), true
		total := 0.0
		for _, name := range b.nodes {
			total += v.Weights[name]
			b.upTo = append(b.upTo, total)
		}
		for i := range b.upTo {
			b.upTo[i] /= total
		}
	}
	return b
}

// chooseAmong makes the balancer choose at random among the eligible nodes. If no node is eligible, it chooses
// among all.
func (b *balancer) chooseAmong(eligible func(name string) bool) {
	b.random = true
	b.keep(eligible)
}

// keep drops the nodes that are not eligible, unless none would be left.
func (b *balancer) keep(eligible func(name string) bool) {
	if slices.ContainsFunc(b.nodes, eligible) {
		b.nodes = slices.DeleteFunc(b.nodes, func(name string) bool { return !eligible(name) })
	}
}

func hasRole(f *scenario.File, role cluster.Role) func(name string) bool {
	return func(name string) bool { return f.HasRole(name, role) }
}

// takesTurns reports whether the searches are distributed round-robin over several nodes.
func (b *balancer) takesTurns() bool { return !b.random && len(b.nodes) > 1 }

// first returns the index of the node for the first attempt of the request with the given number. It assumes that
// no node is avoided, and that no retry or other load has advanced the round-robin.
func (b *balancer) first(number uint64) int {
	if b.traced != nil {
		if i := slices.Index(b.nodes, b.traced[number].Node); i >= 0 {
			return i
		}
	}
	if !b.random {
		return int(number % uint64(len(b.nodes)))
	}
	d := b.seed.At(number).Source()
	if b.upTo == nil {
		return int(d.UpTo(uint64(len(b.nodes) - 1)))
	}
	share := d.Float()
	return min(sort.Search(len(b.upTo), func(i int) bool { return share < b.upTo[i] }), len(b.nodes)-1)
}

// redraw returns the index of a random node among the usable ones. At least one node must be usable. The usable
// nodes keep their relative weights.
func (b *balancer) redraw(number uint64, attempt int, usable nodeSet) (chosen int) {
	total := 0.0
	for i, node := range b.nodes {
		if usable.has(node) {
			total += b.weight(i)
		}
	}
	rest := total * b.seed.At(number).At(uint64(attempt)).Source().Float()
	for i, node := range b.nodes {
		if usable.has(node) && rest >= 0 {
			chosen = i
			rest -= b.weight(i)
		}
	}
	return chosen
}

// weight returns the weight of b.nodes[i].
func (b *balancer) weight(i int) float64 {
	switch {
	case b.upTo == nil:
		return 1
	case i == 0:
		return b.upTo[0]
	}
	return b.upTo[i] - b.upTo[i-1]
}

// failover returns the node to which a client moves if it is pinned to the node home, and that node is down. The
// argument down is how many nodes the client has found down so far, including home. The client tries the other
// nodes of home's cluster, starting after home: first those with the same roles, and dedicated cluster managers
// last. All clients of a node use the same order, and so move to the same node.
func failover(f *scenario.File, home string, down int) string {
	nodes := failoverOrder(f, home)
	return nodes[down%len(nodes)]
}

// failoverOrder returns all nodes of home's cluster in the order of [failover], beginning with home.
func failoverOrder(f *scenario.File, home string) []string {
	nodes := f.NodeNames()
	for _, r := range f.Remotes {
		if r.Alias == f.RemoteOf(home) {
			nodes = r.NodeNames()
		}
	}
	rank := func(name string) int {
		switch roles := f.RolesOf(name); {
		case slices.Equal(roles, []cluster.Role{cluster.Manager}):
			return 2
		case slices.Equal(roles, f.RolesOf(home)):
			return 0
		}
		return 1
	}
	if !slices.Contains(nodes, home) { // home is not an initial node, but is added by a "join" step.
		nodes = append(nodes, home)
	}
	i := slices.Index(nodes, home)
	nodes = slices.Concat(nodes[i:], nodes[:i])
	slices.SortStableFunc(nodes[1:], func(a, b string) int { return rank(a) - rank(b) })
	return nodes
}
