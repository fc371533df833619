package size

import (
	"maps"
	"slices"

	"github.com/wlmsim/wlmsim/sim/scenario"
)

// worstNodeToLose estimates which node's failure would call for the highest limit. It considers the
// nodes with the same role as the node named first, and returns first if none is worse.
//
// Simulating every failure would take too long. So it picks the node with the highest score, which is
// the sum of:
//
//   - for each goal on throttled searches, the node_limit that the logged searches need without the node, provided
//     that nothing but node_limit is varied ([Question.onlyNodeLimitsVary]);
//   - for each load that sends its searches through the node ("via"), 1 or the node's weight in that
//     load.
func (s *limitSearch) worstNodeToLose(first string) string {
	q := s.q
	f := q.options.filled(s.chosen().file)

	impact := map[string]float64{}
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
		isAlternative := slices.Contains(f.NodeNames(), node) && scenario.RoleOf(node) == scenario.RoleOf(first)
		if isAlternative && impact[node] > impact[worst] {
			worst = node
		}
	}
	return worst
}
