package size

import (
	"maps"
	"slices"

	"github.com/wlmsim/wlmsim/sim/scenario"
)

// worstNodeToLose estimates which node's failure would call for the highest limit, among the nodes
// with the same role as first. It returns first if no other is worse.
//
// Simulating the loss of every node would take too long, so each node gets a score, and the highest
// wins. If the scenario replays a log, each goal on throttled searches adds the node_limit that it needs
// when the node's clients move elsewhere. Each load that names the node in its "via" key adds 1, or the
// weight that it gives the node, since the loss of such a node moves the most searches.
func (s *limitSearch) worstNodeToLose(first string) string {
	q, f, impact := s.q, s.q.options.filled(s.chosen().file), map[string]float64{}
	for node := range q.count.nodes {
		if scenario.RoleOf(node) != scenario.RoleOf(first) {
			continue
		}
		without := countOf(f, q.options.Seed, node)
		for _, g := range q.goals {
			if g.boundsThrottling() && q.onlyNodeLimitsVary() {
				impact[node] += float64(without.neededLimit(g, q.limitsOf(f)))
			}
		}
	}
	for _, l := range f.Load {
		for _, node := range append([]string{l.Via.Word}, l.Via.Nodes...) {
			impact[node]++
		}
		for node, weight := range l.Via.Weights {
			impact[node] += weight
		}
	}
	worst := first
	for _, node := range slices.Sorted(maps.Keys(impact)) {
		if slices.Contains(f.NodeNames(), node) && scenario.RoleOf(node) == scenario.RoleOf(first) && impact[node] > impact[worst] {
			worst = node
		}
	}
	return worst
}
