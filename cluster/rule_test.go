package cluster_test

import (
	"fmt"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
)

// strictRule returns the command that the REST API sends. The lists are separated by spaces.
func strictRule(users, roles, indices string) *cluster.CreateRule {
	list := func(text string) []string { return append([]string(nil), strings.Fields(text)...) }
	r := cluster.Rule{Description: "d", WorkloadGroup: "g", Usernames: list(users), Roles: list(roles), IndexPatterns: list(indices)}
	r.ID = r.ContentID()
	return &cluster.CreateRule{Rule: r, Strict: true}
}

func TestOverlappingRulesAreDuplicates(t *testing.T) {
	rows := []struct {
		name          string
		first, second *cluster.CreateRule
		duplicate     bool
	}{
		{"common user", strictRule("a b", "", ""), strictRule("b c", "", ""), true},
		{"common role", strictRule("a", "x", ""), strictRule("", "x", ""), true},
		{"common index", strictRule("", "", "l m"), strictRule("", "", "m"), true},
		{"both attributes", strictRule("a", "x", "l m"), strictRule("a", "y", "m"), true},
		{"a role is not a user", strictRule("a", "", ""), strictRule("", "a", ""), false},
		{"another index", strictRule("a", "", "l"), strictRule("a", "", "m"), false},
		{"another attribute", strictRule("a", "", ""), strictRule("a", "", "m"), false},
		{"prefixes are text", strictRule("a*", "", ""), strictRule("ab", "", ""), false},
	}

	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			s := apply(t, cluster.Empty(), create(group("g", "g")), row.first)

			_, err := cluster.Apply(s, row.second)
			require.Equal(t, row.duplicate, err != nil, "%v", err)

			require.Len(t, apply(t, s, &cluster.CreateRule{Rule: row.second.Rule}).Rules(), 2, "as an old log entry")
		})
	}
}

func TestRuleCreationIsIdempotent(t *testing.T) {
	s := apply(t, cluster.Empty(), create(group("g", "g")), strictRule("a b", "", "l"), strictRule("b a a", "", "l"))
	require.Len(t, s.Rules(), 1)
	require.Regexp(t, `^[0-9a-f]{8}-[0-9a-f]{4}-3[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}$`, s.Rules()[0].ID)
}

func TestStrictRuleValidation(t *testing.T) {
	rows := []struct {
		command *cluster.CreateRule
		want    string
	}{
		{strictRule("", "", "app-*-prod"), "[app-*-prod] is invalid (only one '*'"},
		{strictRule("*a", "", ""), "[username|*a] is invalid (only one '*'"},
		{strictRule("", "x**", ""), "[role|x**] is invalid (only one '*'"},
		{strictRule("a b c d e f", "a b c d e", ""), "attribute principal has length 11"},
		{strictRule(strings.Repeat("a", 92), "", ""), "exceeds 100 characters"},
	}

	for _, row := range rows {
		t.Run(row.want, func(t *testing.T) {
			require.ErrorContains(t, row.command.Validate(), row.want)
			require.NoError(t, row.command.Rule.Check(), "scenario files may declare it")
		})
	}

	require.NoError(t, strictRule(strings.Repeat("a", 91), "x*", strings.Repeat("* ", 11)).Validate())
}

func TestRuleUpdateChecksOnlyChangedAttributes(t *testing.T) {
	old := strictRule("b c", "", "").Rule
	s := apply(t, cluster.Empty(), create(group("g", "g")), strictRule("a b", "", ""), &cluster.CreateRule{Rule: old})

	s = apply(t, s, &cluster.UpdateRule{ID: old.ID, Description: "renamed", Strict: true})
	_, err := cluster.Apply(s, &cluster.UpdateRule{ID: old.ID, Usernames: []string{"a"}, Strict: true})
	require.ErrorContains(t, err, "Duplicate rule")

	_, err = cluster.Apply(s, &cluster.UpdateRule{ID: old.ID, Roles: strings.Fields("1 2 3 4 5 6 7 8 9"), Strict: true})
	require.ErrorContains(t, err, "principal has length 11")
}

func TestRuleLimitDefaultsTo200(t *testing.T) {
	s := apply(t, cluster.Empty(), create(group("g", "g")))
	for i := range 200 {
		s = apply(t, s, strictRule(strconv.Itoa(i), "", ""))
	}

	_, err := cluster.Apply(s, strictRule("last", "", ""))
	require.Equal(t, cluster.TooMany, cluster.KindOf(err))

	raised := cluster.SettingsChange{Transient: map[string]*string{cluster.SettingMaxRules: new("201")}}
	s = apply(t, s, &cluster.PutSettings{SettingsChange: raised}, strictRule("last", "", ""))
	_, err = cluster.Apply(s, strictRule("one more", "", ""))
	require.ErrorContains(t, err, "cardinality limit of 200.")
}

func TestInvalidRulesHaveOpenSearchsErrors(t *testing.T) {
	eleven := strings.Split(strings.Repeat("v", 11), "")
	rows := []struct {
		name    string
		rule    cluster.Rule
		message string
	}{
		{"no description", cluster.Rule{WorkloadGroup: "g", Roles: []string{"r"}}, "Rule description can't be null or empty"},
		{"long description", cluster.Rule{Description: strings.Repeat("d", 257), WorkloadGroup: "g", Roles: []string{"r"}}, "Rule description cannot exceed 256 characters."},
		{"no group", cluster.Rule{Description: "d", Roles: []string{"r"}}, "Rule featureValue can't be null or empty"},
		{"nothing", cluster.Rule{}, "Rule description can't be null or empty;2: Rule featureValue can't be null or empty;3: Rule should have at least 1 attribute requirement"},
		{"several values", cluster.Rule{Description: "d", WorkloadGroup: "g", IndexPatterns: []string{"", "logs"}, Usernames: eleven, Roles: []string{}}, "Attribute value [] is invalid (empty or exceeds 100 characters)" +
			";2: Each attribute can only have a maximum of 10 values. The input attribute principal.username has length 11, which exceeds this limit.;3: Attribute values for principal.role cannot be empty."},
		{"no attribute", cluster.Rule{Description: "d", WorkloadGroup: "g"}, "Rule should have at least 1 attribute requirement"},
		{"no values", cluster.Rule{Description: "d", WorkloadGroup: "g", IndexPatterns: []string{}}, "Attribute values for index_pattern cannot be empty."},
		{"too many values", cluster.Rule{Description: "d", WorkloadGroup: "g", Usernames: eleven}, "Each attribute can only have a maximum of 10 values. The input attribute principal.username has length 11, which exceeds this limit."},
		{"blank value", cluster.Rule{Description: "d", WorkloadGroup: "g", Roles: []string{"ok", " "}}, "Attribute value [ ] is invalid (empty or exceeds 100 characters)"},
		{"long value", cluster.Rule{Description: "d", WorkloadGroup: "g", Roles: []string{strings.Repeat("r", 101)}}, "Attribute value [" + strings.Repeat("r", 101) + "] is invalid (empty or exceeds 100 characters)"},
	}

	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			err := (&cluster.CreateRule{Rule: row.rule}).Validate()
			require.EqualError(t, err, row.message)
			require.Equal(t, cluster.Validation, cluster.KindOf(err))
		})
	}

	full := cluster.Rule{Description: strings.Repeat("d", 256), WorkloadGroup: "g", Usernames: eleven[:10], Roles: []string{strings.Repeat("r", 100)}}
	require.NoError(t, (&cluster.CreateRule{Rule: full}).Validate())
	require.NoError(t, (&cluster.UpdateRule{ID: "r"}).Validate(), "an update may be empty")
	require.EqualError(t, (&cluster.UpdateRule{ID: "r", Usernames: []string{""}}).Validate(), "Attribute value [] is invalid (empty or exceeds 100 characters)")
}

func TestRulesAreUniqueAndLimited(t *testing.T) {
	rule := func(id string, users ...string) *cluster.CreateRule {
		return &cluster.CreateRule{Rule: cluster.Rule{ID: id, Description: "d", WorkloadGroup: "g", Usernames: users}}
	}
	ten := &cluster.PutSettings{Transient: map[string]*string{cluster.SettingMaxRules: new("10")}}
	s := apply(t, cluster.Empty(), ten, create(group("g", "g")), rule("1", "a", "b"))
	refused := func(c cluster.Command, kind cluster.Kind, message string) {
		t.Helper()
		_, err := cluster.Apply(s, c)
		require.EqualError(t, err, message)
		require.Equal(t, kind, cluster.KindOf(err))
	}

	refused(rule("1", "c"), cluster.IllegalArgument, "Rule with ID 1 already exists.")
	refused(rule("2", "b", "a"), cluster.IllegalArgument, "Duplicate rule exists under id 1")
	refused(rule("2", "b", "a", "b"), cluster.IllegalArgument, "Duplicate rule exists under id 1")

	s = apply(t, s, rule("2", "a"))
	refused(&cluster.UpdateRule{ID: "2", Usernames: []string{"b", "a"}}, cluster.IllegalArgument, "Duplicate rule exists under id 1")
	refused(&cluster.UpdateRule{ID: "2", WorkloadGroup: "x"}, cluster.Validation, "x is not a valid workload group id.")

	s = apply(t, s, &cluster.UpdateRule{ID: "2", Description: "new", Roles: []string{"r"}, UpdatedAt: 9})
	require.Equal(t, &cluster.Rule{ID: "2", Description: "new", WorkloadGroup: "g", Usernames: []string{"a"}, Roles: []string{"r"}, UpdatedAt: 9}, s.Rule("2"))
	apply(t, s, &cluster.UpdateRule{ID: "2", Usernames: []string{"a"}, Roles: []string{"r"}}) // a rule is not a duplicate of itself

	for n := range 8 {
		s = apply(t, s, rule(fmt.Sprint("more", n), fmt.Sprint("user", n)))
	}
	refused(rule("last", "z"), cluster.TooMany, "This create operation will violate the cardinality limit of 10. Please delete some stale or redundant rules first")
}

// Guards against rules that outlive their group.
func TestAGroupWithRulesCannotBeDeleted(t *testing.T) {
	s := apply(t, cluster.Empty(), create(group("g", "analytics")), create(group("h", "other")))
	for n := range 11 {
		s = apply(t, s, &cluster.CreateRule{Rule: cluster.Rule{ID: fmt.Sprintf("rule-%02d", n), Description: "d", WorkloadGroup: "g", Usernames: []string{fmt.Sprint(n)}}})
	}
	remove := &cluster.DeleteGroup{Name: "analytics"}
	refused := func(message string) {
		t.Helper()
		_, err := cluster.Apply(s, remove)
		require.EqualError(t, err, message)
		require.Equal(t, cluster.IllegalState, cluster.KindOf(err))
	}

	refused("analytics workload group has rules with ids: [rule-00, rule-01, rule-02, rule-03, rule-04, rule-05, rule-06, rule-07, rule-08, rule-09 and 1 more] .Please delete them first otherwise system will be an inconsistent state.")

	for n := range 10 {
		s = apply(t, s, &cluster.DeleteRule{ID: fmt.Sprintf("rule-%02d", n)})
	}
	refused("analytics workload group has rules with ids: [rule-10] .Please delete them first otherwise system will be an inconsistent state.")

	s = apply(t, s, &cluster.UpdateRule{ID: "rule-10", WorkloadGroup: "h"}, remove)
	require.Nil(t, s.GroupNamed("analytics"))
}
