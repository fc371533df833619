package size

import (
	"fmt"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/coordinator/rulemodel"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// compareMatchers checks whether a real cluster might assign a search to another group than the simulation does.
// The simulated nodes match each rule on its own, whereas OpenSearch was observed to combine the rules of a group;
// see package rulemodel. It returns a warning about the first search whose group differs, or "" if there is none.
// f must have its defaults filled in.
//
// Searches without a user are checked too, because they would have one on the real cluster. Rules can name users
// only with the security plugin, and that plugin gives every search a user.
//
// The warning does not advise a separate group for each rule. That would split the searches for which one limit was
// sized over several groups.
func compareMatchers(f *scenario.File) string {
	other := *f
	other.Rules = combinedRules(f.Rules)
	if other.Rules == nil {
		return ""
	}

	separate, combined := f.Tagger(), other.Tagger()
	for _, l := range f.Load {
		for s := range f.Senders(&l) {
			if s.Group != "" { // The workloadGroupId header names the group, so no rule is needed.
				continue
			}

			here, there := separate.Group(s.User, s.Roles, s.Index), combined.Group(s.User, s.Roles, s.Index)
			if here != there {
				return fmt.Sprintf("OpenSearch probably combines the rules of a group, and would then put searches "+
					"of load %q into %s instead of %s; give each group one rule, and have its other clients send "+
					"the header workloadGroupId", l.Name, describeGroup(there), describeGroup(here))
			}
		}
	}
	return ""
}

// combinedRules rewrites a scenario's rules so that the simulated nodes assign searches to the same groups as
// OpenSearch would; see [rulemodel.Combine]. It returns nil if no group has several rules.
func combinedRules(rules []scenario.Rule) (combined []scenario.Rule) {
	var separate []*cluster.Rule
	for _, r := range rules {
		separate = append(separate, new(r.Cluster(r.Group)))
	}
	for _, r := range rulemodel.Combine(separate) {
		combined = append(combined, scenario.Rule{
			Group: r.WorkloadGroup, Indices: r.IndexPatterns, Users: r.Usernames, Roles: r.Roles,
		})
	}
	return combined
}

func describeGroup(name string) string {
	if name == "" {
		return "the default group"
	}
	return fmt.Sprintf("group %q", name)
}
