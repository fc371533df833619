package coordinator

import (
	"slices"

	"github.com/wlmsim/wlmsim/wlm"
)

// HasCollision reports whether OpenSearch may assign a search to another group than [RuleSet.Group] does, although
// its groups have the same IDs. That is so if a tied candidate shares its slot of the hash map with a bystander. The
// order in which the node has loaded the rules then decides.
func (s RuleSet) HasCollision(p wlm.Principal, index string) bool {
	if len(s.pools) < MinGroupsForTie || index == "" || p.User == "" {
		return false
	}
	search := newPooledSearch(s, p, index)
	tied := search.appendCandidates(nil)
	for _, a := range [...]attribute{byPrincipal, byIndex} {
		if tied = search.keepBest(tied, a); len(tied) < 2 {
			return false
		}
		bystanders, ranked := search.appendBystanders(nil, tied, a)
		slots := hashSlots(ranked)
		for _, candidate := range tied {
			if slices.ContainsFunc(bystanders, func(b *rulePool) bool { return b.hash%slots == candidate.hash%slots }) {
				return true
			}
		}
		tied = search.cutAtBystander(tied, a)
	}
	return false
}
