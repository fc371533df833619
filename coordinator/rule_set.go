package coordinator

import (
	"cmp"
	"slices"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/wlm"
)

// MaxLoadedRules is how many auto-tagging rules a node loads with [wlm.StoreIndex].
const MaxLoadedRules = 50

// RuleSet is what a node has loaded of the auto-tagging rules. With [wlm.MatchPooled], that depends on the rules
// that the node had before, so each set is derived from the previous one. The zero value has no rules, and a value
// never changes.
type RuleSet struct {
	switches *wlm.Switches
	stored   []*cluster.Rule // stored has all the rules that the last refresh has found.
	loaded   []*cluster.Rule // loaded has those that the node uses.
	pools    []rulePool      // pools has one entry per group, and only with [wlm.MatchPooled].
}

// Refreshed returns what a node has after a refresh that finds the given rules.
func (s RuleSet) Refreshed(stored []*cluster.Rule, switches *wlm.Switches) RuleSet {
	if s.switches == switches && slices.Equal(s.stored, stored) {
		return s
	}
	next := RuleSet{switches: switches, stored: stored, loaded: stored}

	// Which rules OpenSearch leaves out depends on the layout of an index. In the recordings, they were nearly
	// always those that had been written last.
	if switches.RuleStore == wlm.StoreIndex && len(stored) > MaxLoadedRules {
		byAge := func(a, b *cluster.Rule) int { return cmp.Compare(a.UpdatedAt, b.UpdatedAt) }
		next.loaded = slices.SortedStableFunc(slices.Values(stored), byAge)[:MaxLoadedRules]
	}

	if switches.RuleMatch == wlm.MatchPooled {
		next.pools = refreshPools(s.pools, s.loaded, next.loaded, switches.IndexMatch)
	}
	return next
}

// Group returns the ID of the workload group that a node assigns to a search by p of an index expression, or "".
// "Policy 1" in the package documentation describes the matching.
func (s RuleSet) Group(p wlm.Principal, index string) string {
	if index == "" {
		return ""
	}
	return s.groupOfPage(p, index)
}

// groupOfPage is [RuleSet.Group] for the next page of a scroll. If index is empty, index patterns are ignored.
func (s RuleSet) groupOfPage(p wlm.Principal, index string) string {
	switch {
	case len(s.loaded) == 0:
		return ""
	case s.switches.RuleMatch != wlm.MatchPooled:
		return bestGroup(s.loaded, s.switches, p, index)
	}
	search := newPooledSearch(s, p, index)
	return search.group(search.secured)
}

// BestGroup is like [RuleSet.Group], but the best score always wins, whatever the IDs of the groups are.
func (s RuleSet) BestGroup(p wlm.Principal, index string) string {
	if len(s.pools) == 0 || index == "" {
		return s.Group(p, index)
	}
	search := newPooledSearch(s, p, index)
	return search.group(false)
}

// OtherGroups returns the groups, besides that of [RuleSet.BestGroup], to which a node would assign a search if the
// groups had other IDs. They are sorted, and "" stands for no group. Only a cluster with the security plugin has
// that bug, so a search without a user is taken to come from a user whom no rule names.
func (s RuleSet) OtherGroups(p wlm.Principal, index string) []string {
	if len(s.pools) < MinGroupsForTie || index == "" {
		return nil
	}
	search := newPooledSearch(s, p, index)
	search.secured = true
	return search.otherGroups()
}

// HasDisabledRule reports whether changing or deleting a rule has removed a value that another rule still needs.
func (s RuleSet) HasDisabledRule() bool {
	size := func(pools []rulePool) (sum int) {
		for i := range pools {
			sum += pools[i].size()
		}
		return sum
	}
	return size(s.pools) < size(RuleSet{}.Refreshed(s.stored, s.switches).pools)
}

// LoadRules performs a refresh of the auto-tagging rules that finds those of the given state. With
// [wlm.StoreIndex], it loads nothing unless workload management is enabled, or setUp is true. setUp is for a
// cluster that begins with rules, as if they had been loaded long ago.
//
// A refresh that has been overtaken by one with a newer state does nothing.
func (c *Coordinator) LoadRules(state *cluster.State, setUp bool) {
	switches := &c.config.Throttle.Switches
	frozen := !setUp && switches.RuleStore == wlm.StoreIndex && state.Mode() != cluster.Enabled
	for {
		last := c.rules.Load()
		next := &refreshedRules{version: state.Version()}
		if last != nil {
			if last.version > next.version {
				return
			}
			next.set = last.set
		}
		if !frozen {
			next.set = next.set.Refreshed(state.Rules(), switches)
		}
		if c.rules.CompareAndSwap(last, next) {
			return
		}
	}
}

// refreshedRules is the result of a node's last refresh of its rules.
type refreshedRules struct {
	version uint64 // version is that of the cluster state that the refresh has read.
	set     RuleSet
}

// RefreshRules loads the auto-tagging rules of the published cluster state, in any mode of workload management.
func (c *Coordinator) RefreshRules() { c.LoadRules(c.config.States.State(), true) }

// RulesVersion returns the version of the cluster state at the last refresh of the auto-tagging rules, or 0 before
// the first. It also advances with a refresh that loads nothing (see [Coordinator.LoadRules]), so that scripts can
// wait for a refresh in any mode.
func (c *Coordinator) RulesVersion() uint64 {
	if last := c.rules.Load(); last != nil {
		return last.version
	}
	return 0
}
