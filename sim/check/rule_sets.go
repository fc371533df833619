package check

import (
	"slices"

	"github.com/wlmsim/wlmsim/cluster"
)

// ruleSet is an element of the linked list of the auto-tagging rules that a node has applied, oldest first.
// Successive cluster states with the same rules share one element.
//
// A node reloads its rules only every few seconds, and can apply thousands of states in between. So the list does not
// refer to the states, each of which may have its own copy of a long list of indices.
type ruleSet struct {
	rules       []*cluster.Rule
	lastVersion uint64 // lastVersion is that of the latest state with these rules.
	tags        tagCache
	next        *ruleSet
}

// extend adds the rules of a state to the list that ends with r, and returns the list's new end.
func (r *ruleSet) extend(s *cluster.State) *ruleSet {
	if slices.Equal(r.rules, s.Rules()) {
		r.lastVersion = max(r.lastVersion, s.Version())
		return r
	}
	r.next = &ruleSet{rules: s.Rules(), lastVersion: s.Version()}
	return r.next
}

// advance returns the rules of the state that [version.advance] would return.
func (r *ruleSet) advance(number uint64) *ruleSet {
	for r.lastVersion < number && r.next != nil {
		r = r.next
	}
	return r
}
