package cluster

import (
	"slices"
	"time"
)

// DeletedRuleListedFor is how long a deleted rule stays listed; see [DeleteRule.At]. OpenSearch refreshes its index
// of rules once a second, so there the time is anything up to a second. A constant near that maximum makes a client
// that does not wait fail every time, while requests that are sent a second apart still succeed.
const DeletedRuleListedFor = 900 * time.Millisecond

// ruleIndex is what OpenSearch's index of rules keeps of rules that no longer exist. A State has none until a
// [DeleteRule] with Indexed or At, so the logs of releases without those fields still give the states in their
// snapshots. A ruleIndex is immutable.
type ruleIndex struct {
	// Deleted has the rules that were deleted since the last creation or update of a rule, which refreshes
	// OpenSearch's index. Some may no longer be listed.
	Deleted []deletedRule `json:"deleted,omitempty"`
}

type deletedRule struct {
	Rule Rule  `json:"rule"`
	At   int64 `json:"at"` // in epoch milliseconds
}

// listedAt returns the deleted rules that are still listed at a time, in epoch milliseconds. x may be nil.
func (x *ruleIndex) listedAt(now int64) (listed []deletedRule) {
	if x == nil {
		return nil
	}
	for _, d := range x.Deleted {
		// The two times can come from different nodes. The lower bound keeps a clock that is far ahead from
		// listing a rule for long.
		if age := now - d.At; max(age, -age) < DeletedRuleListedFor.Milliseconds() {
			listed = append(listed, d)
		}
	}
	return listed
}

// ListedRules returns the rules that the API shows at a time, in epoch milliseconds: [State.Rules], and those that
// were deleted less than [DeletedRuleListedFor] ago. They are sorted by ID. The caller must not modify the slice.
func (s *State) ListedRules(now int64) []*Rule {
	deleted := s.ruleIndex.listedAt(now)
	if len(deleted) == 0 {
		return s.rules
	}
	rules := slices.Clone(s.rules)
	for _, d := range deleted {
		rules = put(rules, &d.Rule, ruleKey)
	}
	return rules
}

// HasRuleIndex reports whether OpenSearch would have its index of rules, which the cluster's first rule creates.
func (s *State) HasRuleIndex() bool { return len(s.rules) > 0 || s.ruleIndex != nil }

// RuleIndexName is the name of OpenSearch's index of rules, which some of its errors mention.
const RuleIndexName = ".wlm_rules"
