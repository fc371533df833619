package size

import (
	"fmt"
	"maps"
	"slices"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/sim/internal/load"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// traffic counts, by coordinator, the searches of the groups in question.
type traffic map[string]int

// trafficOf counts the first attempts in the first run of a line.
func (q *Question) trafficOf(l *line) traffic {
	f, c := q.profiled(l.file), q.countUnder(l, variant{})
	t, asked := traffic{}, map[string]bool{}
	for _, g := range f.Groups {
		asked[g.Name] = q.asks(&g)
	}
	byBucket, askedSenders := make([]int, len(c.buckets)), make([]int, len(c.senders))
	generated := map[*scenario.Load]bool{}
	for i, s := range c.senders {
		if asked[s.group] {
			askedSenders[i], generated[s.spec] = 1, s.spec.Trace == ""
		}
	}
	for _, s := range c.searches {
		byBucket[s.bucket] += askedSenders[s.sender]
	}
	for i, b := range c.buckets {
		if byBucket[i] > 0 {
			t[b.node] += byBucket[i]
		}
	}
	for spec := range generated {
		if runs := l.Loads[spec.Name]; generated[spec] && len(runs) > 0 {
			plan := load.NewPlan(f, spec, q.options.Seed)
			plan.Avoid(q.options.Down)
			for i := range uint64(runs[0].Sent) {
				t[plan.Node(i, 1)]++
			}
		}
	}
	return t
}

// busiest returns the node that coordinates the most searches, among those with the role of first.
func (t traffic) busiest(first string) string {
	const margin = 1.2 // so that chance rarely chooses among evenly loaded nodes
	node, most := first, int(margin*float64(t[first]))
	for _, name := range slices.Sorted(maps.Keys(t)) {
		if scenario.RoleOf(name) == scenario.RoleOf(first) && t[name] > most {
			node, most = name, t[name]
		}
	}
	return node
}

// worstToLose returns the node, among those with the role of first, whose loss needs the highest
// limit in the count of the traces, or else the busiest.
func (q *Question) worstToLose(chosen *line, first string) string {
	worst := chosen.traffic.busiest(first)
	if len(chosen.traffic) < 2 || len(q.count.searches) == 0 || !q.onlyNodeLimitsVary() || !slices.ContainsFunc(q.goals, goal.throttling) {
		return worst
	}
	f, most := q.profiled(chosen.file), 0
	for _, node := range append([]string{worst}, slices.Sorted(maps.Keys(chosen.traffic))...) {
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

// spread says how many coordinators share the searches, since each has its own node_limit.
func (q *Question) spread(l *line) []string {
	limited := slices.ContainsFunc(l.file.Groups, func(g scenario.Group) bool { return q.asks(&g) && g.NodeLimit > 0 })
	if !limited || len(l.traffic) == 0 {
		return nil
	}
	nodes := slices.Sorted(maps.Keys(l.traffic))
	text := fmt.Sprintf("node_limit applies per coordinator, and the searches are spread over %d coordinators.", len(nodes))
	if len(nodes) == 1 {
		text = fmt.Sprintf("node_limit applies per coordinator, and the searches all go to %s.", nodes[0])
	}
	pinned := func(l scenario.Load) bool {
		return l.Via.Word == scenario.ViaTrace || slices.Contains(nodes, l.Via.Word)
	}
	if c := &l.file.Cluster; c.Data+c.Coordinators > 1 && slices.ContainsFunc(l.file.Load, pinned) {
		text += " A pinned client retries on its node, and moves to one other node when that is down."
	}
	managers := slices.DeleteFunc(nodes, func(name string) bool { return scenario.RoleOf(name) != cluster.Manager })
	if len(managers) == 0 {
		return []string{text}
	}
	return []string{text, fmt.Sprintf(`Cluster managers (%s) coordinate searches here; if your clients connect only to data nodes, set "via: data" on each load.`, listed(managers, "and"))}
}
