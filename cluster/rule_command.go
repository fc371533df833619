package cluster

import "slices"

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
}

// Validate implements [Command].
func (c *CreateRule) Validate() error { return c.Rule.check(c.Strict) }

func (c *CreateRule) apply(s *State) error {
	if !c.Strict {
		return c.applyLenient(s)
	}
	if int64(len(s.rules)) >= s.settings.number(SettingMaxRules) {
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

func tooManyRules(limit int64) error {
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
		return Errorf(IllegalArgument, "%s is not a valid workload group id", r.WorkloadGroup)
	}
	for _, other := range s.rules {
		if other.ID != r.ID && duplicate(other) {
			return Errorf(IllegalArgument, "Duplicate rule exists under id %s", other.ID)
		}
	}
	s.rules = with(s.rules, r, ruleKey)
	return nil
}

// Validate implements [Command].
func (c *DeleteRule) Validate() error { return nil }

func (c *DeleteRule) apply(s *State) error {
	if s.Rule(c.ID) == nil {
		return noRule(c.ID)
	}
	s.rules = without(s.rules, c.ID, ruleKey)
	return nil
}

func noRule(id string) error { return Errorf(ResourceNotFound, "Rule with ID %s not found.", id) }
