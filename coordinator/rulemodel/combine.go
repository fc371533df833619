package rulemodel

import "github.com/wlmsim/wlmsim/cluster"

// This file models the rule matcher of OpenSearch 3.5.0. The real nodes whose responses were recorded had that
// version's rule module. That matcher combines all rules of a workload group, so a search can match the user of one
// rule and the index pattern of another. wlmsim's nodes match each rule on its own instead; see docs/fidelity.md.
//
// [Combine] rewrites rules so that the nodes' matcher gives the same result as the matcher of 3.5.0. Runs and
// wlmsim size match a search against both the original and the rewritten rules, and tell the user if its group
// differs.

// Combine merges the rules of each group. Matching the returned rules one by one, as the nodes do, gives the result
// that the matcher of OpenSearch 3.5.0 gives for the original rules. It returns nil if no group has several rules.
func Combine(rules []*cluster.Rule) (combined []*cluster.Rule) {
	var groups []string
	byGroup := map[string][]*cluster.Rule{}
	for _, r := range rules {
		if byGroup[r.WorkloadGroup] == nil {
			groups = append(groups, r.WorkloadGroup)
		}
		byGroup[r.WorkloadGroup] = append(byGroup[r.WorkloadGroup], r)
	}
	if len(groups) == len(rules) {
		return nil
	}
	for _, group := range groups {
		combined = append(combined, combineGroup(byGroup[group])...)
	}
	return combined
}

// combineGroup pairs all principals of one group's rules with all their index patterns. If one rule
// lacks an attribute, the group matches any value of it.
func combineGroup(rules []*cluster.Rule) []*cluster.Rule {
	all := &cluster.Rule{WorkloadGroup: rules[0].WorkloadGroup}
	anyone := false
	for _, r := range rules {
		all.Usernames = append(all.Usernames, r.Usernames...)
		all.Roles = append(all.Roles, r.Roles...)
		all.IndexPatterns = append(all.IndexPatterns, r.IndexPatterns...)
		if len(r.IndexPatterns) == 0 {
			all.IndexPatterns = append(all.IndexPatterns, "*") // This pattern does not raise the rule's match score.
		}
		anyone = anyone || len(r.Usernames)+len(r.Roles) == 0
	}
	if anyone {
		return []*cluster.Rule{all, {WorkloadGroup: all.WorkloadGroup, IndexPatterns: all.IndexPatterns}}
	}
	return []*cluster.Rule{all}
}
