package coordinator

import (
	"context"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/wlm"
)

// RuleBug is a reason why a node assigns a search to another group than the stored auto-tagging rules mean.
type RuleBug string

// These are the bugs of [wlm.StoreIndex] and [wlm.MatchPooled].
const (
	NoRulesYet   RuleBug = "no_rules_yet"   // The node has not refreshed its rules since it started.
	RulesFrozen  RuleBug = "rules_frozen"   // Workload management is not enabled, so the node loads no rules.
	TooManyRules RuleBug = "too_many_rules" // The node has loaded only [MaxLoadedRules] rules.
	RulesPooled  RuleBug = "rules_pooled"   // The values of several rules of a group have combined.
	RuleUnloaded RuleBug = "rule_unloaded"  // Changing or deleting a rule has disabled another.
	IDsDecide    RuleBug = "ids_decide"     // The IDs of the groups have decided between overlapping rules.
)

// Misassignment says that a bug gives a search the wrong group. The groups are IDs, or "" for none.
type Misassignment struct {
	Bug      RuleBug `json:"bug"`
	Assigned string  `json:"assigned"`
	Meant    string  `json:"meant"` // what the stored rules mean, if each is matched on its own
}

type misassignmentKey struct{}

// WithMisassignmentNote returns a context that asks whether a bug keeps the rules from assigning a search to the group
// that they mean. If so, the coordinator fills in *note before the search returns. It is no bug if the node has merely
// not loaded a recent change yet.
func WithMisassignmentNote(ctx context.Context, note *Misassignment) context.Context {
	return context.WithValue(ctx, misassignmentKey{}, note)
}

// noteMisassignment fills in the note of [WithMisassignmentNote], if ctx has one. last is the node's last refresh of
// its rules, or nil.
func (c *Coordinator) noteMisassignment(ctx context.Context, state *cluster.State, last *refreshedRules, index string) {
	note, wanted := ctx.Value(misassignmentKey{}).(*Misassignment)
	if !wanted {
		return
	}
	switches := &c.config.Throttle.Switches
	p, _ := wlm.PrincipalFrom(ctx)
	var set RuleSet
	if last != nil {
		set = last.set
	}
	var staleBecause RuleBug
	switch {
	case switches.RuleStore == wlm.StoreIndex && state.Mode() != cluster.Enabled:
		staleBecause = RulesFrozen
	case last == nil:
		staleBecause = NoRulesYet
	}

	// Add the bugs one by one, and blame the last that changes the group.
	meant := MatchRules(state.Rules(), switches, p, index)
	m := Misassignment{Assigned: meant, Meant: meant}
	for _, stage := range []struct {
		bug   RuleBug
		group string
	}{
		{staleBecause, MatchRules(set.stored, switches, p, index)},
		{TooManyRules, MatchRules(set.loaded, switches, p, index)},
		{RulesPooled, RuleSet{}.Refreshed(set.loaded, switches).BestGroup(p, index)},
		{RuleUnloaded, set.BestGroup(p, index)},
		{IDsDecide, set.Group(p, index)},
	} {
		if stage.group != m.Assigned {
			m.Bug, m.Assigned = stage.bug, stage.group
		}
	}
	if m.Bug != "" && m.Assigned != m.Meant {
		*note = m
	}
}
