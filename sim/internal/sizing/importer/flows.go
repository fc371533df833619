package importer

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/wlmsim/wlmsim/internal/throttleby"
	"github.com/wlmsim/wlmsim/sim/scenario"
	"github.com/wlmsim/wlmsim/wlm"
)

// flow is the part of the traffic that searches one index expression and belongs to one workload group.
// Each flow becomes a load of the scenario.
type flow struct {
	// Load has the index expression, and the header or user, if any, that puts the searches into their
	// group.
	scenario.Load
	roles []string
	// target is the workload group that the searches end up in, or "" if there is none.
	target string
	rate   float64
	// sole is true if these are the only searches that their workload group receives.
	sole bool
}

// flows splits the search rate of each index expression among the workload groups. rates has the searches
// per second of each expression.
func (d *Draft) flows(rates map[string]float64, tagger *scenario.Tagger) (flows []flow) {
	var assumed map[string]string
	if len(d.File.Groups) == 0 {
		assumed = d.assumeGroups(rates)
	}

	// byIndex has each workload group that gets searches through a rule on the index alone. "user-1" stands for an
	// ordinary user, whom no rule names.
	byIndex := map[string]bool{}
	for expression := range rates {
		byIndex[tagger.Group("user-1", nil, expression)] = true
	}

	for _, expression := range slices.Sorted(maps.Keys(rates)) {
		plain := flow{Index: expression, Group: assumed[expression], rate: rates[expression]}
		plain.target = cmp.Or(plain.Group, tagger.Group("user-1", nil, expression))
		flows = append(flows, plain)
		for i, g := range d.cluster.Groups {
			if g.Name != plain.target && d.cluster.groupTasks[g.ID] > 0 {
				flows = append(flows, d.flowsInto(&d.File.Groups[i], plain, tagger, byIndex[g.Name])...)
			}
		}
	}
	if len(flows) > len(rates) {
		flows = d.fitFlows(flows, rates)
	}

	perGroup := map[string]int{}
	for _, f := range flows {
		perGroup[f.target]++
	}
	for i := range flows {
		flows[i].sole = perGroup[flows[i].target] == 1
	}
	for _, g := range d.cluster.Groups {
		if perGroup[g.Name] == 0 {
			addLine(&d.Assumed, "group %q has no searches", g.Name)
		}
	}
	return flows
}

// flowsInto returns the ways in which searches of plain.Index could reach group g, although the index alone does
// not put them there. There are three ways:
//
//   - They come from a user whom a rule names.
//   - They carry the group's workloadGroupId header.
//   - They come from a user who matches a rule's role or name prefix. A made-up user stands in for such users.
//
// byIndex is true if g already gets other searches through a rule on their index.
func (d *Draft) flowsInto(g *scenario.Group, plain flow, tagger *scenario.Tagger, byIndex bool) []flow {
	var named, standIns []flow
	try := func(list *[]flow, user string, roles ...string) {
		if tagger.Group(user, roles, plain.Index) == g.Name {
			*list = append(*list, flow{
				Index: plain.Index, User: user,
				roles:  roles,
				target: g.Name,
				rate:   plain.rate,
			})
		}
	}

	for _, r := range d.File.Rules {
		for _, user := range r.Users {
			if prefix, wildcard := strings.CutSuffix(user, "*"); wildcard {
				try(&standIns, prefix+"any")
			} else {
				try(&named, user)
			}
		}
		for _, role := range r.Roles {
			role = strings.Replace(role, "*", "any", 1)
			try(&standIns, "any-"+role, role)
		}
	}

	// Check whether the group's limit would apply to a load that selects the group by header. Such a load has users
	// but no roles, so a per-role limit would ignore it.
	switches, _ := d.File.NodeSwitches() // This cannot fail, since an import writes only valid switches.
	headerUser := wlm.Principal(throttleby.NewPrincipal("user-1", nil))
	limitsHeaderLoad := !throttleby.PerPrincipal(g.By) || switches.ChargedName(headerUser, g.By) != ""
	switch {
	case standIns == nil && (named != nil || byIndex):
		return named
	case plain.target == "" && (limitsHeaderLoad || standIns == nil):
		plain.Group, plain.target = g.Name, g.Name
		return []flow{plain}
	case standIns != nil:
		addLine(&d.Assumed, "a single user represents each role or prefix in the rules of group %q", g.Name)
	}
	return append(named, standIns...)
}

// fitFlows estimates how many searches of each index expression go to each workload group. The cluster
// reports only the sums: searches per index, and completed tasks per group. So the rates are scaled to
// match each of the two in turn (iterative proportional fitting). Combinations that end up with a
// negligible rate are dropped.
func (d *Draft) fitFlows(flows []flow, rates map[string]float64) []flow {
	measured, tasksPerSearch := map[string]float64{}, map[string]float64{}
	for id, tasks := range d.cluster.groupTasks {
		measured[d.cluster.groupName(id)] = tasks
	}
	for expression := range rates {
		tasksPerSearch[expression] = float64(1 + d.File.Cluster.Shards(expression))
	}

	const iterations, tiny, negligible = 200, 1e-9, 0.02
	for range iterations {
		tasks, searches := map[string]float64{}, map[string]float64{}
		for _, f := range flows {
			tasks[f.target] += f.rate * tasksPerSearch[f.Index]
		}
		for i, f := range flows {
			flows[i].rate *= (measured[f.target] + tiny) / (tasks[f.target] + tiny)
			searches[f.Index] += flows[i].rate
		}
		for i, f := range flows {
			flows[i].rate *= rates[f.Index] / searches[f.Index]
		}
	}
	addLine(&d.Fitted, "each group's share of the searches, from its completed tasks")
	d.warn("if a group gets its searches by header, user or role, the stats counters do not show which indices it searches, so its rates and durations are estimates")

	largest := map[string]float64{}
	for _, f := range flows {
		largest[f.target] = max(largest[f.target], f.rate)
	}
	return slices.DeleteFunc(flows, func(f flow) bool {
		return f.rate < negligible*rates[f.Index] && (f.rate < negligible*largest[f.target] || measured[f.target] == 0)
	})
}
