package coordinator

import (
	"slices"
	"strings"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/wlm"
)

// rulePool is all that a node with [wlm.MatchPooled] knows of one group's rules: the values that the group accepts,
// but not which rule each came from. So the rules (alice, logs) and (bob, shop) also accept alice on shop.
type rulePool struct {
	group                 string // the group's ID
	hash                  uint32 // see [javaHash]
	users, roles, indices []string
	// anyone comes from a rule without users and roles, and anyIndex from a rule without index patterns.
	anyone, anyIndex bool
	// hasIndexRule is true while a loaded rule has only index patterns. It takes the place of anyone for a search
	// without a user. Such a search stands for one in a cluster without the security plugin, where no table of
	// principals exists from which a deletion could remove the group.
	hasIndexRule bool
}

// refreshPools returns the pools after a node has replaced the rules before by the rules after. As in OpenSearch,
// it handles new and changed rules first, then deleted ones, and leaves unchanged ones alone.
func refreshPools(last []rulePool, before, after []*cluster.Rule, match wlm.IndexMatch) []rulePool {
	pools := slices.Clone(last)
	positions := map[string]int{}
	for i := range pools {
		positions[pools[i].group] = i
		pools[i].hasIndexRule = false
	}
	poolOf := func(r *cluster.Rule) *rulePool {
		if _, known := positions[r.WorkloadGroup]; !known {
			positions[r.WorkloadGroup] = len(pools)
			pools = append(pools, rulePool{group: r.WorkloadGroup, hash: javaHash(r.WorkloadGroup)})
		}
		return &pools[positions[r.WorkloadGroup]]
	}
	unseen := map[string]*cluster.Rule{}
	for _, r := range before {
		unseen[r.ID] = r
	}

	for _, r := range after {
		old := unseen[r.ID]
		delete(unseen, r.ID)
		if old == nil {
			poolOf(r).load(r, match)
		} else if isChanged(old, r) {
			poolOf(old).unload(old, match)
			poolOf(r).load(r, match)
		}
		if namesNobody(r) && len(r.IndexPatterns) > 0 {
			poolOf(r).hasIndexRule = true
		}
	}
	for _, deleted := range unseen { // Unloading only removes values, so the order does not matter.
		poolOf(deleted).unload(deleted, match)
	}

	return slices.DeleteFunc(pools, func(p rulePool) bool { return p.size() == 0 && !p.hasIndexRule })
}

// size returns the number of the pool's values, counting anyone and anyIndex.
func (p *rulePool) size() int {
	n := len(p.users) + len(p.roles) + len(p.indices)
	for _, present := range []bool{p.anyone, p.anyIndex} {
		if present {
			n++
		}
	}
	return n
}

// isChanged reports whether a rule was updated. It compares the contents, because a node that installs a Raft
// snapshot gets new copies of all rules.
func isChanged(old, r *cluster.Rule) bool {
	return old != r && (old.UpdatedAt != r.UpdatedAt || old.ContentID() != r.ContentID())
}

func namesNobody(r *cluster.Rule) bool { return len(r.Usernames)+len(r.Roles) == 0 }

// patternsOf returns the index patterns of a rule as a pool stores them. With [wlm.IndexPrefix], logs and logs* are
// the same value.
func patternsOf(r *cluster.Rule, match wlm.IndexMatch) (patterns []string) {
	if match == wlm.IndexWildcard {
		return r.IndexPatterns
	}
	for _, pattern := range r.IndexPatterns {
		patterns = append(patterns, strings.ReplaceAll(pattern, "*", ""))
	}
	return patterns
}

// load adds the values of a rule.
func (p *rulePool) load(r *cluster.Rule, match wlm.IndexMatch) {
	union := func(a, b []string) []string { return slices.Compact(slices.Sorted(slices.Values(slices.Concat(a, b)))) }
	p.users, p.roles, p.indices = union(p.users, r.Usernames), union(p.roles, r.Roles), union(p.indices, patternsOf(r, match))
	if namesNobody(r) != (len(r.IndexPatterns) == 0) { // A stored rule without any attribute matches nothing.
		p.anyone = p.anyone || namesNobody(r)
		p.anyIndex = p.anyIndex || len(r.IndexPatterns) == 0
	}
}

// unload removes the values of a rule, even those that another rule of the group needs. That is OpenSearch's bug:
// two rules that each name only a user both need anyIndex, so deleting one disables the other.
func (p *rulePool) unload(r *cluster.Rule, match wlm.IndexMatch) {
	without := func(a, b []string) []string {
		return slices.DeleteFunc(slices.Clone(a), func(value string) bool { return slices.Contains(b, value) })
	}
	p.users, p.roles, p.indices = without(p.users, r.Usernames), without(p.roles, r.Roles), without(p.indices, patternsOf(r, match))
	if namesNobody(r) != (len(r.IndexPatterns) == 0) {
		p.anyone = p.anyone && !namesNobody(r)
		p.anyIndex = p.anyIndex && len(r.IndexPatterns) > 0
	}
}
