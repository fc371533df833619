package cluster_test

import (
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
	for _, row := range []struct {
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
	} {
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
	for _, row := range []struct {
		want    string
		command *cluster.CreateRule
	}{
		{"[app-*-prod] is invalid (only one '*'", strictRule("", "", "app-*-prod")},
		{"[username|*a] is invalid (only one '*'", strictRule("*a", "", "")},
		{"[role|x**] is invalid (only one '*'", strictRule("", "x**", "")},
		{"attribute principal has length 11", strictRule("a b c d e f", "a b c d e", "")},
		{"exceeds 100 characters", strictRule(strings.Repeat("a", 92), "", "")},
	} {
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
