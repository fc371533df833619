package size

import (
	"maps"
	"slices"

	"github.com/wlmsim/wlmsim/sim/internal/load"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// traffic maps each coordinator to the number of searches that it receives for the sized groups.
type traffic map[string]int

// countTraffic counts the first attempts in the first run of the chosen candidate.
func (s *limitSearch) countTraffic() traffic {
	q, chosen := s.q, s.chosen()
	f, c := q.options.filled(chosen.file), new(variant).countOf(q, chosen)
	t, sized := traffic{}, q.sizedGroups()
	byBucket, isSized := make([]int, len(c.buckets)), make([]int, len(c.senders))
	generated := map[*scenario.Load]bool{}
	for i, s := range c.senders {
		if sized[s.group] {
			isSized[i], generated[s.spec] = 1, s.spec.Trace == ""
		}
	}
	for _, s := range c.searches {
		byBucket[s.bucket] += isSized[s.sender]
	}
	for i, b := range c.buckets {
		if byBucket[i] > 0 {
			t[b.node] += byBucket[i]
		}
	}
	for spec := range generated {
		if runs := chosen.Loads[spec.Name]; generated[spec] && len(runs) > 0 {
			plan := load.NewPlan(f, spec, q.options.Seed)
			plan.Avoid(q.options.Down)
			for i := range uint64(runs[0].Sent) {
				t[plan.Node(i, 1)]++
			}
		}
	}
	return t
}

// busiest returns the node that coordinates the most searches, among those with the same role as
// first. It returns first unless another node is clearly busier.
func (t traffic) busiest(first string) string {
	const margin = 1.2 // Without it, chance would choose among evenly loaded nodes.
	node, most := first, int(margin*float64(t[first]))
	for _, name := range slices.Sorted(maps.Keys(t)) {
		if scenario.RoleOf(name) == scenario.RoleOf(first) && t[name] > most {
			node, most = name, t[name]
		}
	}
	return node
}

// worstToLose returns the node whose loss needs the highest limit, among those with the same role as
// first. Only a trace can be counted quickly enough for each node, so otherwise it is the busiest.
func (s *limitSearch) worstToLose(first string) string {
	q, worst := s.q, s.traffic.busiest(first)
	if len(s.traffic) < 2 || len(q.count.searches) == 0 || !q.onlyNodeLimitsVary() || !q.goals.any(goal.throttling) {
		return worst
	}
	f, most := q.options.filled(s.chosen().file), 0
	for _, node := range append([]string{worst}, slices.Sorted(maps.Keys(s.traffic))...) {
		if scenario.RoleOf(node) != scenario.RoleOf(first) {
			continue
		}
		c, need := countOf(f, q.options.Seed, node), 0
		for _, g := range q.goals {
			if g.throttling() {
				need += c.need(g, q.limitsOf(f))
			}
		}
		if need > most {
			worst, most = node, need
		}
	}
	return worst
}
