package size

import (
	"regexp"
	"slices"
	"strings"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/sim/internal/indexseries"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// ruleBody is the body of a request that creates a rule.
type ruleBody struct {
	Description string   `json:"description"`
	Indices     []string `json:"index_pattern,omitempty"`
	Principal   struct {
		Users []string `json:"username,omitempty"`
		Roles []string `json:"role,omitempty"`
	} `json:"principal,omitzero"`
	Group string `json:"workload_group"`
}

// namesPrincipals reports whether the rule has a name or a prefix of users or roles.
func (r ruleBody) namesPrincipals() bool {
	isName := func(pattern string) bool { return pattern != "*" }
	return slices.ContainsFunc(slices.Concat(r.Principal.Users, r.Principal.Roles), isName)
}

// userPseudonym matches the names that wlmsim import gives to users.
var userPseudonym = regexp.MustCompile(`^user(-[0-9a-f]{10})+$`)

// hasPseudonyms reports whether wlmsim import has replaced the names of users and roles. It replaces all or none,
// in both the trace and the rules, and gives a user even to the searches of a log that names none.
func (q *Question) hasPseudonyms() bool {
	return slices.ContainsFunc(q.countAsLogged.senders, func(s sender) bool { return userPseudonym.MatchString(s.user) })
}

// rulesOf returns the request bodies that create the rules which assign searches to a group.
//
// An imported scenario may have no rule for the group, because its loads name the group directly.
// rulesOf then makes rules from [indexPatternsOf].
func rulesOf(f *scenario.File, group string) (rules []ruleBody) {
	for _, r := range f.Rules {
		if r.Group == group {
			rule := ruleBody{Description: r.Name, Indices: r.Indices, Group: "GROUP_ID"}
			rule.Principal.Users, rule.Principal.Roles = r.Users, r.Roles
			rules = append(rules, rule)
		}
	}
	if rules != nil || f.Imported == nil {
		return rules
	}
	for some := range slices.Chunk(indexPatternsOf(f, group), cluster.MaxAttributeValues) {
		rules = append(rules, ruleBody{Description: group, Indices: some, Group: "GROUP_ID"})
	}
	return rules
}

// indexPatternsOf returns patterns that match the searches of the loads that name a group.
//
// OpenSearch compares a rule with the expression that a client sends, but a cluster's counters show only the
// indices behind that expression. So if the group was made up for a series of indices, the patterns cover the
// whole series, as app-* does, and each alias that has no other indices.
func indexPatternsOf(f *scenario.File, group string) (patterns []string) {
	isOtherSeries := func(index string) bool { return indexseries.Name(index) != group }
	for _, l := range f.Load {
		if l.Group != group || l.Index == "" {
			continue
		}
		for index := range strings.SplitSeq(l.Index, ",") {
			if !isOtherSeries(index) {
				index = widestPattern(&f.Cluster, index)
			}
			patterns = append(patterns, index)
		}
	}
	if patterns == nil {
		return nil
	}

	for alias, indices := range f.Cluster.Aliases {
		if !slices.ContainsFunc(indices, isOtherSeries) && len(alias) <= cluster.MaxAttributeLength {
			patterns = append(patterns, alias)
		}
	}
	slices.Sort(patterns)
	return slices.Compact(patterns)
}

// widestPattern returns a pattern for an index and the rest of its series that matches no other series in the
// cluster. For app-2027.01.03 that is app-*, or else app-2* if there is an index app-audit. If both match too much,
// it returns the index itself.
func widestPattern(c *scenario.Cluster, index string) string {
	wide := indexseries.Pattern(index)
	if wide == index {
		return index
	}
	narrow := strings.TrimSuffix(index[:min(len(wide), len(index))], "*") + "*"
	isUnrelated := func(other string) bool { return indexseries.Name(other) != indexseries.Name(index) }
	for _, pattern := range []string{wide, narrow} {
		if !slices.ContainsFunc(c.Resolve(pattern), isUnrelated) {
			return pattern
		}
	}
	return index
}

// needsHeader reports whether some search names a group to which the rules would not assign it. f must have
// its defaults filled in. An import is exempt: its loads name a group even if a rule chose it.
func needsHeader(f *scenario.File, group string) bool {
	if f.Imported != nil {
		return false
	}
	tagger := f.Tagger()
	for _, l := range f.Load {
		for s := range f.Senders(&l) {
			if s.Group == group && tagger.Group(s.User, s.Roles, s.Index) != group {
				return true
			}
		}
	}
	return false
}
