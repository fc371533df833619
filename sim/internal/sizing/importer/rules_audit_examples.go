package importer

import (
	"fmt"
	"iter"
	"math/bits"
	"slices"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/coordinator"
	"github.com/wlmsim/wlmsim/wlm"
)

// ruleMask has bit i set for the rule at position i of a list. It has room for all rules that a node loads.
type ruleMask uint64

// first returns the first of the rules that m has. m must not be 0.
func (m ruleMask) first(rules []*cluster.Rule) *cluster.Rule {
	return rules[bits.TrailingZeros64(uint64(m))]
}

// unnamed stands for a user or an index that no rule names. Only the pattern "*" matches it.
const unnamed = "*"

// example is a search that stands for all those which the same rules match. Its names are values of rules. A prefix
// keeps its "*", so that no longer prefix matches it.
type example struct {
	principal wlm.Principal
	index     string
	// principalRules has the rules that accept the principal, and indexRules those that accept the index.
	principalRules, indexRules ruleMask
}

// String returns words such as `searches of "logs-*" by user "ann"`.
func (s example) String() string {
	index, who := fmt.Sprintf("%q", s.index), ""
	if s.index == unnamed {
		index = "any index"
	}
	switch p := s.principal; {
	case p.Roles != nil:
		who = fmt.Sprintf("role %q", p.Roles[0])
	case p.User != unnamed:
		who = fmt.Sprintf("user %q", p.User)
	default:
		who = "any user"
	}
	return "searches of " + index + " by " + who
}

// examplesOf returns one principal and one index for each set of rules that accepts some. An example in principals
// has no index yet, and one in indices has no principal. A principal has at most one role, and an index is not a list.
func examplesOf(rules []*cluster.Rule, switches *wlm.Switches) (principals, indices []example) {
	allPrincipals, allIndices := []wlm.Principal{{User: unnamed}}, []string{unnamed}
	for _, r := range rules {
		for _, user := range r.Usernames {
			allPrincipals = append(allPrincipals, wlm.Principal{User: user})
		}
		for _, role := range r.Roles {
			allPrincipals = append(allPrincipals, wlm.Principal{User: unnamed, Roles: []string{role}})
		}
		allIndices = append(allIndices, r.IndexPatterns...)
	}

	maskOf := func(accepts func(r *cluster.Rule) bool) (m ruleMask) {
		for i, r := range rules {
			if accepts(r) {
				m |= 1 << i
			}
		}
		return m
	}
	matches := func(r cluster.Rule, p wlm.Principal, index string) bool {
		r.WorkloadGroup = "any"
		return coordinator.MatchRules([]*cluster.Rule{&r}, switches, p, index) != ""
	}
	for _, p := range allPrincipals {
		m := maskOf(func(r *cluster.Rule) bool {
			return !namesPrincipals(r) || matches(cluster.Rule{Usernames: r.Usernames, Roles: r.Roles}, p, unnamed)
		})
		if !slices.ContainsFunc(principals, func(s example) bool { return s.principalRules == m }) {
			principals = append(principals, example{principal: p, principalRules: m})
		}
	}
	for _, index := range allIndices {
		m := maskOf(func(r *cluster.Rule) bool {
			return len(r.IndexPatterns) == 0 || matches(cluster.Rule{IndexPatterns: r.IndexPatterns}, wlm.Principal{}, index)
		})
		if !slices.ContainsFunc(indices, func(s example) bool { return s.indexRules == m }) {
			indices = append(indices, example{index: index, indexRules: m})
		}
	}
	return principals, indices
}

// pairs yields a search of each index by each principal; see [examplesOf].
func pairs(principals, indices []example) iter.Seq[example] {
	return func(yield func(example) bool) {
		for _, who := range principals {
			for _, where := range indices {
				if !yield(example{who.principal, where.index, who.principalRules, where.indexRules}) {
					return
				}
			}
		}
	}
}
