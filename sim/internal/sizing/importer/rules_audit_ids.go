package importer

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/coordinator"
	"github.com/wlmsim/wlmsim/internal/english"
)

// fate says what the cluster's present IDs do to a search whose group they decide. The worst comes first.
type fate int

const (
	misplaced fate = iota
	unpredictable
	wellPlaced
)

// movableExample is a search whose group the groups' IDs decide, if the cluster has the security plugin.
type movableExample struct {
	example
	// best is the ID of the group that matches best, and other that of a group which can get the search instead.
	// If the search is misplaced, other is the group that gets it. "" is the default group.
	best, other string
	fate        fate
}

// movableExamples returns one search for each group that can lose searches, and each group that can get them.
func (a *ruleAudit) movableExamples() (all []movableExample) {
	set := coordinator.RuleSet{}.Refreshed(a.loaded, &a.switches)
	for s := range pairs(examplesOf(a.loaded, &a.switches)) {
		others := set.OtherGroups(s.principal, s.index)
		if len(others) == 0 {
			continue
		}
		m := movableExample{s, set.BestGroup(s.principal, s.index), others[len(others)-1], wellPlaced}
		if assigned := set.Group(s.principal, s.index); set.HasCollision(s.principal, s.index) {
			m.fate = unpredictable
		} else if assigned != m.best {
			m.fate, m.other = misplaced, assigned
		}
		all = append(all, m)
	}

	slices.SortStableFunc(all, func(a, b movableExample) int { return cmp.Compare(a.fate, b.fate) })
	seen := map[[2]string]bool{}
	return slices.DeleteFunc(all, func(m movableExample) bool {
		isRepeated := seen[[2]string{m.best, m.other}]
		seen[[2]string{m.best, m.other}] = true
		return isRepeated
	})
}

// decidedByIDs reports the overlapping rules between which the groups' IDs decide.
func (a *ruleAudit) decidedByIDs(movable []movableExample) []hazard {
	if movable == nil {
		return nil
	}
	var cases []string
	for _, m := range movable {
		format := map[fate]string{
			misplaced:     "%s go to %s instead of %s",
			unpredictable: "%s may go to %s instead of %s",
			wellPlaced:    "%[1]s go to %[3]s, but a new group can move them to %[2]s",
		}[m.fate]
		cases = append(cases, fmt.Sprintf(format, m.example, a.describeRival(m.example, m.other), a.describeRival(m.example, m.best)))
	}

	advice := "narrow the rules until no search matches those of two groups"
	if narrower := a.curedByAnyUser(movable); narrower != nil {
		which := describeRules(narrower)
		if len(narrower) > maxCases {
			which = fmt.Sprintf("each of the %d rules that a wider pattern overlaps, such as %s", len(narrower), narrower[0].ID)
		}
		advice += `, or add "principal": {"username": ["*"]} to ` + which + ". A rule with that principal beats any later rule for a role"
	}
	return []hazard{{
		"with the security plugin, OpenSearch 3.10 lets the groups' IDs decide between overlapping rules. With this cluster's IDs, " +
			listCases(cases, "overlap") + countMisplaced(movable),
		advice,
	}}
}

// countMisplaced returns words on the misplaced searches that [listCases] only counts, or "" if there are none.
func countMisplaced(movable []movableExample) string {
	unlisted := movable[min(len(movable), maxCases):]
	n := len(slices.DeleteFunc(slices.Clone(unlisted), func(m movableExample) bool { return m.fate != misplaced }))
	if n == 0 {
		return ""
	}
	return ", including " + english.Count(n, "overlap") + " that the wrong group wins"
}

// describeRival names a group, and its rule that accepts the index of s.
func (a *ruleAudit) describeRival(s example, group string) string {
	if r := a.ruleFor(s, group); r != nil {
		return fmt.Sprintf("%s (rule %s)", a.describeGroup(group), r.ID)
	}
	return a.describeGroup(group)
}

// ruleFor returns a group's first rule that accepts the index of s, or nil.
func (a *ruleAudit) ruleFor(s example, group string) *cluster.Rule {
	for i, r := range a.loaded {
		if r.WorkloadGroup == group && s.indexRules&(1<<i) != 0 {
			return r
		}
	}
	return nil
}

// curedByAnyUser returns the rules that should win, if giving them the user "*" makes them win with any IDs. They
// then have a higher score for the user, so no tie arises. It returns nil if that would leave a tie, as it can between
// nested patterns, or would change a search's group, as it does for a rule for a role.
func (a *ruleAudit) curedByAnyUser(movable []movableExample) (narrower []*cluster.Rule) {
	changed := slices.Clone(a.loaded)
	for i, r := range a.loaded {
		if !slices.ContainsFunc(movable, func(m movableExample) bool { return a.ruleFor(m.example, m.best) == r }) {
			continue
		}
		if namesPrincipals(r) {
			return nil
		}
		narrower = append(narrower, r)
		changed[i] = new(*r)
		changed[i].Usernames = []string{"*"}
	}

	before := coordinator.RuleSet{}.Refreshed(a.loaded, &a.switches)
	after := coordinator.RuleSet{}.Refreshed(changed, &a.switches)
	for s := range pairs(examplesOf(a.loaded, &a.switches)) {
		isKept := after.BestGroup(s.principal, s.index) == before.BestGroup(s.principal, s.index)
		if !isKept || len(after.OtherGroups(s.principal, s.index)) > 0 {
			return nil
		}
	}
	return narrower
}
