package controlapi

import (
	"fmt"

	"github.com/wlmsim/wlmsim/coordinator"
	"github.com/wlmsim/wlmsim/sim/internal/live/control"
)

// whyMisassigned returns a warning if a bug in a node's rules has given the wrong group to searches of the burst with
// this ID, and otherwise "". status must be from after the burst.
func whyMisassigned(status *control.Status, burst string) string {
	for _, n := range status.Nodes {
		if n.Report == nil || n.Misassigned == nil || n.Misassigned.Burst != burst {
			continue
		}
		describe := func(id string) string {
			for _, g := range n.Groups {
				if g.ID == id {
					return fmt.Sprintf("group %q", g.Name)
				}
			}
			return "the default group"
		}
		m := n.Misassigned
		return fmt.Sprintf("searches ran in %s, although the rules say %s. As in OpenSearch 3.10, %s",
			describe(m.Assigned), describe(m.Meant), explainRuleBug(m.Bug, n.Name))
	}
	return ""
}

// explainRuleBug says what a bug does on a node, and what cures it.
func explainRuleBug(bug coordinator.RuleBug, node string) string {
	switch bug {
	case coordinator.NoRulesYet:
		return node + " has no rules between its start and its first refresh of them. Send the burst again in a few seconds"
	case coordinator.RulesFrozen:
		return node + " loads rules only while workload management is enabled. Enable it, and wait for the next refresh"
	case coordinator.TooManyRules:
		return fmt.Sprintf("%s loads only %d rules. Merge or delete rules until no more are left", node, coordinator.MaxLoadedRules)
	case coordinator.RulesPooled:
		return node + " pools the users, roles and indices of all rules of a group. Give each group one rule"
	case coordinator.RuleUnloaded:
		return "changing or deleting one rule of a group has disabled another. Update the description of the group's remaining rules"
	case coordinator.IDsDecide:
		return "the random IDs of the groups have decided between overlapping rules. Let only one group's rules match each search"
	}
	return "the node has a known bug: " + string(bug) // A node in another process can be of a later release.
}
