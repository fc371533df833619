package cluster

import (
	"crypto/md5"
	"fmt"
	"slices"
	"strings"
	"unicode/utf16"
)

// A rule has the same size limits and attribute names as in OpenSearch.
const (
	maxRuleDescription = 256 // A description has at most this many UTF-16 code units.
	MaxAttributeValues = 10  // An attribute has at most this many values.
	MaxAttributeLength = 100 // A value has at most this many UTF-16 code units.
	attributeIndex     = "index_pattern"
	attributePrincipal = "principal"
	attributeUsername  = "principal.username"
	attributeRole      = "principal.role"
)

// Rule assigns searches to a workload group. OpenSearch stores rules in an index;
// here they are part of the State. A *Rule of a State must not be changed.
type Rule struct {
	ID            string   `json:"id"`
	Description   string   `json:"description"`
	WorkloadGroup string   `json:"workload_group"` // WorkloadGroup is the group's ID.
	IndexPatterns []string `json:"index_pattern,omitzero"`
	Usernames     []string `json:"principal.username,omitzero"`
	Roles         []string `json:"principal.role,omitzero"`
	UpdatedAt     int64    `json:"updated_at"` // UpdatedAt is the time of the last change, in epoch milliseconds.
}

// ContentID returns the ID of a new rule: a version 3 UUID of its description, attributes and group, so
// that creating the same rule twice gives one rule. OpenSearch derives its IDs from the same fields, but
// does not arrive at the same UUIDs.
func (r *Rule) ContentID() string {
	content := fmt.Appendf(nil, "%q %q %q %q",
		r.Description, sortedSet(r.IndexPatterns), r.principals(), r.WorkloadGroup)
	sum := md5.Sum(content)
	sum[6] = sum[6]&0x0f | 0x30 // Set the UUID's version to 3.
	sum[8] = sum[8]&0x3f | 0x80 // Set the UUID's variant to RFC 4122.
	return fmt.Sprintf("%x-%x-%x-%x-%x", sum[:4], sum[4:6], sum[6:8], sum[8:10], sum[10:])
}

// principals returns the rule's usernames and roles as one sorted list, in the format of OpenSearch's
// rule attribute `principal`: "username|NAME" and "role|NAME". It returns nil if the rule has neither.
func (r *Rule) principals() []string {
	if r.Usernames == nil && r.Roles == nil {
		return nil
	}
	values := []string{}
	for _, name := range r.Usernames {
		values = append(values, "username|"+name)
	}
	for _, name := range r.Roles {
		values = append(values, "role|"+name)
	}
	return sortedSet(values)
}

// sortedSet returns a sorted copy of values without duplicates. An empty, non-nil slice stays non-nil.
func sortedSet(values []string) []string {
	set := slices.Clone(values)
	slices.Sort(set)
	return slices.Compact(set)
}

// Check returns OpenSearch's error if a rule is invalid. Several errors are joined into one message as
// OpenSearch does: "first error;2: second error". Check omits the extra checks that [CreateRule.Strict]
// turns on, such as that '*' may only end a value.
func (r *Rule) Check() error { return r.check(false) }

func (r *Rule) check(strict bool) error {
	faults := r.faults(strict)
	if len(faults) == 0 {
		return nil
	}
	var reason strings.Builder
	reason.WriteString(faults[0])
	for i, fault := range faults[1:] {
		fmt.Fprintf(&reason, ";%d: %s", i+2, fault)
	}
	return Errorf(Validation, "%s", reason.String())
}

// faults returns the messages of all validation errors of a rule. strict is [CreateRule.Strict].
func (r *Rule) faults(strict bool) []string {
	var faults []string
	switch n := len(utf16.Encode([]rune(r.Description))); {
	case n == 0:
		faults = append(faults, "Rule description can't be null or empty")
	case n > maxRuleDescription:
		faults = append(faults, fmt.Sprintf("Rule description cannot exceed %d characters.", maxRuleDescription))
	}
	if r.WorkloadGroup == "" {
		faults = append(faults, "Rule featureValue can't be null or empty")
	}
	if r.IndexPatterns == nil && r.Usernames == nil && r.Roles == nil {
		faults = append(faults, "Rule should have at least 1 attribute requirement")
	}
	for _, a := range r.attributes(strict) {
		faults = append(faults, a.faults(strict)...)
	}
	return faults
}

type attribute struct {
	name   string
	values []string
}

func (r *Rule) attributes(strict bool) []attribute {
	if strict {
		return []attribute{{attributeIndex, sortedSet(r.IndexPatterns)}, {attributePrincipal, r.principals()}}
	}
	return []attribute{{attributeIndex, r.IndexPatterns}, {attributeUsername, r.Usernames}, {attributeRole, r.Roles}}
}

func (a attribute) faults(strict bool) []string {
	switch n := len(a.values); {
	case a.values != nil && n == 0:
		return []string{fmt.Sprintf("Attribute values for %s cannot be empty.", a.name)}
	case n > MaxAttributeValues:
		return []string{fmt.Sprintf(
			"Each attribute can only have a maximum of %d values. The input attribute %s has length %d, which exceeds this limit.",
			MaxAttributeValues, a.name, n)}
	}
	var faults []string
	for _, v := range a.values {
		name := v
		if a.name == attributePrincipal {
			_, name, _ = strings.Cut(v, "|")
		}
		if !strict { // Only OpenSearch's own checks accept a value of blanks.
			name = strings.TrimSpace(name)
		}
		if name == "" || len(utf16.Encode([]rune(v))) > MaxAttributeLength {
			faults = append(faults, fmt.Sprintf(
				"Attribute value [%s] is invalid (empty or exceeds %d characters)", v, MaxAttributeLength))
		}
		if strict && strings.Contains(strings.TrimSuffix(v, "*"), "*") {
			faults = append(faults, fmt.Sprintf(
				"Attribute value [%s] is invalid (only one '*' is allowed and it must appear at the end)", v))
		}
	}
	return faults
}

// overlaps reports whether OpenSearch considers two rules duplicates: they use the same attributes
// (index patterns, principals or both), and have at least one value in common in each attribute.
func (r *Rule) overlaps(other *Rule) bool {
	noIndex := len(r.IndexPatterns)+len(other.IndexPatterns) == 0
	noPrincipal := len(r.Usernames)+len(r.Roles)+len(other.Usernames)+len(other.Roles) == 0
	return (noIndex || intersect(r.IndexPatterns, other.IndexPatterns)) &&
		(noPrincipal || intersect(r.Usernames, other.Usernames) || intersect(r.Roles, other.Roles))
}

func intersect(a, b []string) bool {
	return slices.ContainsFunc(a, func(v string) bool { return slices.Contains(b, v) })
}

// sameRequirements reports whether two rules have the same index patterns, usernames and roles, ignoring
// the order of values. It does not allocate, since creating a rule calls it for every other rule.
func (r *Rule) sameRequirements(other *Rule) bool {
	return sameSet(r.IndexPatterns, other.IndexPatterns) &&
		sameSet(r.Usernames, other.Usernames) &&
		sameSet(r.Roles, other.Roles)
}

func sameSet(a, b []string) bool { return isSubset(a, b) && isSubset(b, a) }

func isSubset(a, b []string) bool {
	for _, v := range a {
		if !slices.Contains(b, v) {
			return false
		}
	}
	return true
}

func (r *Rule) clone() *Rule {
	c := *r
	c.IndexPatterns = slices.Clone(r.IndexPatterns)
	c.Usernames = slices.Clone(r.Usernames)
	c.Roles = slices.Clone(r.Roles)
	return &c
}
