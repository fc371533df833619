package cluster

import (
	"errors"
	"slices"
)

// CreateRule creates a rule for an existing group.
type CreateRule struct {
	Rule Rule `json:"rule"`
	// Strict applies all of OpenSearch's checks, and replaces an existing rule with the same ID. The
	// REST API sets it. Without Strict, a rule may overlap others and have a '*' anywhere, and the
	// default limit is 10,000 rules.
	//
	// The checks that apply without Strict must never change. Stored Raft logs contain commands without
	// Strict. If one of those failed a new check when the log is replayed, it would be skipped, and its
	// rule would silently be lost.
	Strict bool `json:"strict,omitempty"`
	// BeyondMaximum stores a Strict rule even if the cluster has the maximum that [SettingMaxRules] sets. The
	// limit is then 10,000 rules.
	BeyondMaximum bool `json:"beyond_maximum,omitempty"`
}

// UpdateRule changes the rule with an ID. An empty string or a nil list leaves that field of the rule unchanged.
type UpdateRule struct {
	ID            string   `json:"id"`
	Description   string   `json:"description,omitempty"`
	WorkloadGroup string   `json:"workload_group,omitempty"`
	IndexPatterns []string `json:"index_pattern,omitzero"`
	Usernames     []string `json:"principal.username,omitzero"`
	Roles         []string `json:"principal.role,omitzero"`
	UpdatedAt     int64    `json:"updated_at"`
	// Strict applies all of OpenSearch's checks; see [CreateRule.Strict].
	Strict bool `json:"strict,omitempty"`
}

// DeleteRule deletes the rule with an id.
type DeleteRule struct {
	ID string `json:"id"`
	// Indexed treats the rule as a document of OpenSearch's index of rules. The command fails with
	// [IndexNotFound] if the cluster has never had a rule; see [State.HasRuleIndex].
	Indexed bool `json:"indexed,omitempty"`
	// At is the time of the request, in epoch milliseconds. Unless it is 0, the rule stays among
	// [State.ListedRules] for [DeletedRuleListedFor], or until another rule is created or updated. Meanwhile it
	// keeps its group from being deleted, and an overlapping rule is its duplicate.
	At int64 `json:"at,omitempty"`
}

// Validate implements [Command].
func (c *CreateRule) Validate() error { return c.Rule.check(c.Strict) }

func (c *CreateRule) apply(s *State) error {
	if !c.Strict {
		return c.applyLenient(s)
	}
	most := s.settings.number(SettingMaxRules)
	if c.BeyondMaximum {
		most = lenientMaxRules
	}
	if int64(len(s.ListedRules(c.Rule.UpdatedAt))) >= most {
		// OpenSearch's message states the default limit, even if the setting has another value.
		return tooManyRules(defaultMaxRules)
	}
	return s.putRule(c.Rule.clone(), c.Rule.overlaps)
}

func (c *CreateRule) applyLenient(s *State) error {
	most := int64(lenientMaxRules)
	if s.settings.has(SettingMaxRules) {
		most = s.settings.number(SettingMaxRules)
	}
	if int64(len(s.rules)) >= most {
		return tooManyRules(most)
	}
	if s.Rule(c.Rule.ID) != nil {
		return Errorf(IllegalArgument, "Rule with ID %s already exists.", c.Rule.ID)
	}
	return s.putRule(c.Rule.clone(), c.Rule.sameRequirements)
}

// IsTooManyRules reports whether err is that of a Strict [CreateRule] in a cluster with the maximum number of rules.
func IsTooManyRules(err error) bool {
	e, ok := errors.AsType[*Error](err)
	return ok && *e == *tooManyRules(defaultMaxRules)
}

func tooManyRules(limit int64) *Error {
	return Errorf(TooMany,
		"This create operation will violate the cardinality limit of %d. Please delete some stale or redundant rules first",
		limit)
}

// Validate implements [Command].
func (c *UpdateRule) Validate() error {
	r := Rule{
		Description:   c.Description,
		WorkloadGroup: c.WorkloadGroup,
		IndexPatterns: c.IndexPatterns,
		Usernames:     c.Usernames,
		Roles:         c.Roles,
	}
	if r.Description == "" {
		r.Description = "unchanged"
	}
	if r.WorkloadGroup == "" {
		r.WorkloadGroup = "unchanged"
	}
	if r.IndexPatterns == nil && r.Usernames == nil && r.Roles == nil {
		r.Usernames = []string{"unchanged"}
	}
	return r.check(c.Strict)
}

func (c *UpdateRule) apply(s *State) error {
	old := s.Rule(c.ID)
	if old == nil {
		return noRule(c.ID)
	}

	r := old.clone()
	r.UpdatedAt = c.UpdatedAt
	if c.Description != "" {
		r.Description = c.Description
	}
	if c.WorkloadGroup != "" {
		r.WorkloadGroup = c.WorkloadGroup
	}
	if c.IndexPatterns != nil {
		r.IndexPatterns = slices.Clone(c.IndexPatterns)
	}
	if c.Usernames != nil {
		r.Usernames = slices.Clone(c.Usernames)
	}
	if c.Roles != nil {
		r.Roles = slices.Clone(c.Roles)
	}

	// An update that leaves the index patterns, usernames and roles unchanged skips the strict checks,
	// so that a rule that was created without Strict can still get another description or group.
	if !c.Strict || r.sameRequirements(old) {
		return s.putRule(r, r.sameRequirements)
	}
	if err := r.check(true); err != nil {
		// The merged rule is checked because Validate saw only the updated fields. Usernames and roles
		// together may have at most MaxAttributeValues values, which old and new ones combined may exceed.
		return err
	}
	return s.putRule(r, r.overlaps)
}

// putRule stores a rule. It returns an error if its group does not exist or
// another rule is a duplicate.
func (s *State) putRule(r *Rule, duplicate func(*Rule) bool) error {
	if s.Group(r.WorkloadGroup) == nil {
		return Errorf(Validation, "%s is not a valid workload group id.", r.WorkloadGroup)
	}
	for _, other := range s.ListedRules(r.UpdatedAt) {
		if other.ID != r.ID && duplicate(other) {
			return Errorf(IllegalArgument, "Duplicate rule exists under id %s", other.ID)
		}
	}
	s.rules = with(s.rules, r, ruleKey)
	if s.ruleIndex != nil {
		s.ruleIndex = &ruleIndex{} // OpenSearch refreshes its index after this write.
	}
	return nil
}

// Validate implements [Command].
func (c *DeleteRule) Validate() error { return nil }

func (c *DeleteRule) apply(s *State) error {
	if c.Indexed && !s.HasRuleIndex() {
		return Errorf(IndexNotFound, "no such index [%s]", RuleIndexName)
	}
	r := s.Rule(c.ID)
	if r == nil {
		return noRule(c.ID)
	}

	s.rules = without(s.rules, c.ID, ruleKey)
	switch {
	case c.At != 0:
		s.ruleIndex = &ruleIndex{Deleted: append(s.ruleIndex.listedAt(c.At), deletedRule{*r, c.At})}
	case c.Indexed:
		s.ruleIndex = &ruleIndex{}
	}
	return nil
}

func noRule(id string) error { return Errorf(ResourceNotFound, "Rule with ID %s not found.", id) }
