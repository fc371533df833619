package importer

import (
	"maps"
	"slices"
	"strings"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/coordinator"
	"github.com/wlmsim/wlmsim/internal/rollingindex"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// assumeRules adds rules that assign searches to the invented workload groups. groups maps each index
// expression to its group. Names are generalized as an operator would write them: logs-2026.03.17 gives
// the pattern logs-*, or logs-2* beside the index logs-app-1 of another group.
//
// The rules avoid what OpenSearch 3.10 misapplies. Each group gets at most one rule, only the busiest groups get one
// if a node could not load all, and patterns overlap only if clients send the wider one. The searches that no rule
// matches select their group by request header instead.
func (d *Draft) assumeRules(groups map[string]string) {
	// owners maps each index, alias or pattern that clients send to the name of its group.
	owners := map[string]string{}
	for _, expression := range slices.Sorted(maps.Keys(groups)) {
		for part := range strings.SplitSeq(expression, ",") {
			if groups[expression] != otherGroup {
				owners[part] = groups[expression]
			}
		}
	}

	parts := slices.Sorted(maps.Keys(owners))
	var withoutRule []string
	for _, g := range d.File.Groups {
		switch patterns := patternsOf(g.Name, parts, owners); {
		case len(patterns) == 0:
		case len(d.File.Rules) == coordinator.MaxLoadedRules:
			withoutRule = append(withoutRule, g.Name)
		default:
			d.File.Rules = append(d.File.Rules, scenario.Rule{Name: g.Name, Group: g.Name, Indices: patterns})
			d.notes["rules"] = "assumed"
		}
	}
	if withoutRule != nil {
		d.show(&d.Assumed, "OpenSearch 3.10 loads only %d rules, so the clients of the least busy groups send the header workloadGroupId instead. Those groups are: %s",
			coordinator.MaxLoadedRules, examples(withoutRule))
	}
}

// patternsOf returns as many index patterns for a group as one rule can hold. parts has the sorted keys of owners.
func patternsOf(group string, parts []string, owners map[string]string) (patterns []string) {
	others := slices.DeleteFunc(slices.Clone(parts), func(part string) bool { return owners[part] == group })
	for _, part := range parts {
		if owners[part] != group {
			continue
		}
		if pattern := rollingindex.PatternAvoiding(part, others); len(pattern) <= cluster.MaxAttributeLength {
			patterns = append(patterns, pattern)
		}
	}
	patterns = rollingindex.WithoutCovered(patterns)
	return patterns[:min(len(patterns), cluster.MaxAttributeValues)]
}
