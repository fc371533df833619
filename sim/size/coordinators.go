package size

import (
	"maps"
	"slices"

	"github.com/wlmsim/wlmsim/sim/scenario"
)

// worstToLose returns the node whose loss needs the highest limit, among those with the same role as
// first. For a trace and a throttling goal, it counts the trace again without each coordinator.
// Otherwise it takes the node that the loads' via favors.
func (s *limitSearch) worstToLose(first string) string {
	q, f, harm := s.q, s.q.options.filled(s.chosen().file), map[string]float64{}
	for _, b := range q.count.buckets {
		if _, known := harm[b.node]; known || scenario.RoleOf(b.node) != scenario.RoleOf(first) {
			continue
		}
		harm[b.node] = 0
		without := countOf(f, q.options.Seed, b.node)
		for _, g := range q.goals {
			if g.throttling() && q.onlyNodeLimitsVary() {
				harm[b.node] += float64(without.need(g, q.limitsOf(f)))
			}
		}
	}
	for _, l := range f.Load {
		for _, node := range append([]string{l.Via.Word}, l.Via.Nodes...) {
			harm[node]++
		}
		for node, weight := range l.Via.Weights {
			harm[node] += weight
		}
	}
	worst := first
	for _, node := range slices.Sorted(maps.Keys(harm)) {
		if slices.Contains(f.NodeNames(), node) && scenario.RoleOf(node) == scenario.RoleOf(first) && harm[node] > harm[worst] {
			worst = node
		}
	}
	return worst
}
