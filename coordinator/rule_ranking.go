package coordinator

import (
	"cmp"
	"math"
	"slices"
	"strings"
	"unicode/utf16"

	"github.com/wlmsim/wlmsim/wlm"
)

// This file chooses among the groups whose pooled rules match a search. A group is a candidate if it matches both
// the principal and an index. If there are several, OpenSearch 3.10 ranks all groups that match the principal,
// candidates or not. It starts at the best candidate, and keeps the groups that follow with the same score. But it
// stops at the first group that is no candidate, which this file calls a bystander. Then it does the same for the
// index, with the candidates that it has kept.
//
// Groups with equal scores stand in the order of a Java hash map of their random IDs. For example, the rules "*",
// "logs" and "shop" all have the principal score 0. If the groups happen to stand in the order "*", "shop", "logs",
// a search of logs goes to the group of "*", and the index scores are never compared.

// MinGroupsForTie is how many groups must have rules before their IDs can decide a search's group: two candidates,
// and one bystander.
const MinGroupsForTie = 3

// pooledSearch matches one search against the pools of a [RuleSet].
type pooledSearch struct {
	pools                []rulePool
	user, roles, indices matcher
	// secured is true if the search stands for one in a cluster with the security plugin. Without that plugin, the
	// principal is not ranked, and so there are no bystanders.
	secured      bool
	ignoresIndex bool
}

func newPooledSearch(s RuleSet, p wlm.Principal, index string) pooledSearch {
	search := pooledSearch{pools: s.pools, secured: p.User != "", ignoresIndex: index == ""}
	search.user, search.roles, search.indices = matchersOf(s.switches, p, index)
	return search
}

// attribute is what OpenSearch ranks groups by.
type attribute int

const (
	byPrincipal attribute = iota
	byIndex
)

func (s *pooledSearch) matches(p *rulePool, a attribute) bool {
	if a == byIndex {
		return p.anyIndex || s.ignoresIndex || s.indices.matchesAny(p.indices)
	}
	anyone := p.anyone
	if !s.secured {
		anyone = p.hasIndexRule
	}
	return anyone || s.user.matchesAny(p.users) || s.roles.matchesAny(p.roles)
}

func (s *pooledSearch) score(p *rulePool, a attribute) float64 {
	if a == byIndex {
		return s.indices.scoreAll(p.indices)
	}
	return s.user.scoreAll(p.users) + roleWeight*s.roles.scoreAll(p.roles)
}

func (s *pooledSearch) appendCandidates(candidates []*rulePool) []*rulePool {
	for i := range s.pools {
		if p := &s.pools[i]; s.matches(p, byPrincipal) && s.matches(p, byIndex) {
			candidates = append(candidates, p)
		}
	}
	return candidates
}

// group returns the ID of the group that wins, or "". Unless byID is true, bystanders are ignored.
func (s *pooledSearch) group(byID bool) string {
	candidates := s.appendCandidates(make([]*rulePool, 0, 8))
	for _, a := range [...]attribute{byPrincipal, byIndex} {
		if len(candidates) > 1 {
			candidates = s.keepBest(candidates, a)
		}
		if len(candidates) > 1 && byID {
			candidates = s.cutAtBystander(candidates, a)
		}
	}
	if len(candidates) != 1 {
		return ""
	}
	return candidates[0].group
}

// keepBest returns the candidates with the highest score. It modifies its argument.
func (s *pooledSearch) keepBest(candidates []*rulePool, a attribute) []*rulePool {
	return keepHighest(candidates, func(p *rulePool) float64 { return s.score(p, a) })
}

// appendBystanders appends the groups that have the same score as the tied candidates, but are not among them.
// ranked is the number of all groups that match the attribute.
func (s *pooledSearch) appendBystanders(bystanders, tied []*rulePool, a attribute) (_ []*rulePool, ranked int) {
	score := s.score(tied[0], a)
	for i := range s.pools {
		p := &s.pools[i]
		if !s.matches(p, a) {
			continue
		}
		ranked++
		if math.Abs(s.score(p, a)-score) < scoreTolerance && !slices.Contains(tied, p) {
			bystanders = append(bystanders, p)
		}
	}
	return bystanders, ranked
}

// cutAtBystander returns the tied candidates without those that a bystander separates from the first one. It
// modifies its argument.
func (s *pooledSearch) cutAtBystander(tied []*rulePool, a attribute) []*rulePool {
	bystanders, ranked := s.appendBystanders(make([]*rulePool, 0, MaxLoadedRules), tied, a)
	slots := hashSlots(ranked)
	// In OpenSearch, the order within one slot depends on the order of loading, which cannot be predicted.
	inHashOrder := func(a, b *rulePool) int {
		if order := cmp.Compare(a.hash%slots, b.hash%slots); order != 0 {
			return order
		}
		return strings.Compare(a.group, b.group)
	}
	first := slices.MinFunc(tied, inHashOrder)
	bystanders = slices.DeleteFunc(bystanders, func(p *rulePool) bool { return inHashOrder(p, first) < 0 })
	if len(bystanders) == 0 {
		return tied
	}
	stop := slices.MinFunc(bystanders, inHashOrder)
	return slices.DeleteFunc(tied, func(p *rulePool) bool { return inHashOrder(p, stop) > 0 })
}

// otherGroups implements [RuleSet.OtherGroups].
func (s *pooledSearch) otherGroups() (others []string) {
	tied := s.appendCandidates(make([]*rulePool, 0, 8))
	for _, a := range [...]attribute{byPrincipal, byIndex} {
		if tied = s.keepBest(tied, a); len(tied) < 2 {
			return nil
		}
		if bystanders, _ := s.appendBystanders(nil, tied, a); len(bystanders) == 0 {
			continue
		}

		// A bystander can stand anywhere, so any part of the tied groups can be left. That can be each of them
		// alone, or two that tie on the index as well, which leaves the search without a group.
		for i, p := range tied {
			others = append(others, p.group)
			tiesOnIndex := func(q *rulePool) bool { return math.Abs(s.score(p, byIndex)-s.score(q, byIndex)) < scoreTolerance }
			if slices.ContainsFunc(tied[:i], tiesOnIndex) {
				others = append(others, "")
			}
		}
		best := s.group(false)
		slices.Sort(others)
		return slices.DeleteFunc(slices.Compact(others), func(group string) bool { return group == best })
	}
	return nil
}

// hashSlots returns the number of slots of a Java hash map into which n keys were merged. Such a map grows when a
// merge finds it more than three quarters full.
func hashSlots(n int) uint32 {
	slots := 16
	for n-1 > slots*3/4 {
		slots *= 2
	}
	return uint32(slots)
}

// javaHash returns the number from which a Java hash map derives the slot of a string.
func javaHash(s string) (h uint32) {
	for _, unit := range utf16.Encode([]rune(s)) {
		h = 31*h + uint32(unit)
	}
	return h ^ h>>16
}
