package scenario_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestNeverThrottledFollowsTheChargedName(t *testing.T) {
	for _, row := range []struct {
		head, attribute, user string
		warns                 bool
	}{
		{"profile: submitted", "role", "x,role|admin", false}, // The comma lends the role admin.
		{"profile: reviewed", "role", "x,role|admin", true},
		{"profile: submitted", "username", ",x", true}, // The comma leaves an empty name.
		{"profile: reviewed", "username", ",x", false},
		// These files have the default profile.
		{"", "role", "x,role|admin", true},
		{"", "username", ",x", false},
		{"", "username", " ", true}, // Unlike reviewed, it trims names.
		{"switches: {principal_join: comma}", "role", "x,role|admin", false},
	} {
		warnings := parse(t, row.head+`
users: {root: [admin]}
groups: {g: {node_limit: 2, attribute: `+row.attribute+`}}
load:
  odd: {user: "`+row.user+`", group: g, burst: 5}
  real: {user: root, group: g, burst: 2}`).Warnings()
		if !row.warns {
			require.Empty(t, warnings, row)
			continue
		}
		require.Len(t, warnings, 1, row)
		require.Contains(t, warnings[0].Message, "load odd is never throttled")
	}
}

// warningOnPrincipals returns the message of a file's first warning about a limit's attribute, or "".
func warningOnPrincipals(t *testing.T, text string) string {
	t.Helper()
	for _, w := range parse(t, text).Warnings() {
		if strings.Contains(w.Message, "is per ") {
			return strings.TrimPrefix(w.Message, "warning: ")
		}
	}
	return ""
}

func TestWarningsOnPrincipalsAllowForDeletions(t *testing.T) {
	const (
		rule    = "rules: {r: {group: g, indices: [logs]}}"
		replace = "{at: 5s, delete_group: g}, {at: 7s, put_group: g, node_limit: 1}"
		mayFail = "{at: 5s, delete_group: g, allow_no_effect: true}, {at: 7s, put_group: g, node_limit: 2}"
		until   = `the limit of group "g" throttles nothing until delete_group g`
	)
	for _, row := range []struct{ name, rules, from, steps, want string }{
		{"a load before it", "", "1s", replace, until},
		{"a load after it", "", "10s", replace, ""},
		{"a search before it", "", "10s", "{at: 1s, search: a, group: g}, " + replace, until},
		{"a search after it", "", "10s", replace + ", {at: 9s, search: a, group: g}", ""},
		{"it may fail", "", "10s", mayFail, until},
		{"a rule prevents it", rule, "10s", mayFail, `the limit of group "g" throttles nothing`},
		{"the rule is deleted first", rule, "10s", "{at: 1s, delete_rule: r}, " + replace, ""},
		{
			"another search has a user", "", "1s", "{at: 1s, search: a, group: g, user: ann}, " + replace,
			"load web is never throttled by its group's limit until delete_group g",
		},
	} {
		t.Run(row.name, func(t *testing.T) {
			claim, _, _ := strings.Cut(warningOnPrincipals(t, row.rules+`
groups: {g: {node_limit: 1, by: username}}
load: {web: {burst: 4, group: g, from: `+row.from+`}}
steps: [`+row.steps+"]"), ":")
			require.Equal(t, row.want, claim)
		})
	}
}

func TestOnlyAGroupWithALimitCanThrottleALoadInstead(t *testing.T) {
	for _, row := range []struct {
		name, h, step string
		warns         bool
	}{
		{"no limit", "{}", "get_stats: h", true},
		{"an initial limit", "{node_limit: 1}", "get_stats: h", false},
		{"a later limit", "{}", "put_group: h, node_limit: 1", false},
	} {
		t.Run(row.name, func(t *testing.T) {
			message := warningOnPrincipals(t, `
groups: {g: {node_limit: 1, by: username}, h: `+row.h+`}
rules: {r: {group: g, indices: [logs]}, q: {group: h, indices: ["lo*"]}}
load: {web: {burst: 4, from: 10s, index: logs}}
steps:
  - {at: 1s, search: a, user: ann, group: g}
  - {at: 2s, `+row.step+`}
  - {at: 30s, put_rule: s, group: h, indices: [orders]}`)
			require.Equal(t, row.warns, strings.Contains(message, "load web is never throttled"), message)
		})
	}
}

func TestWarningsOnPrincipalsAllowForChangesOfTheGroup(t *testing.T) {
	const ann = "{at: 30s, search: a, user: ann, group: g}"
	for _, row := range []struct{ name, steps, want string }{
		{"no change", ann, "load web is never throttled by its group's limit: that"},
		{"a new attribute", "{at: 2s, put_group: g, by: role}", "throttles nothing once put_group g takes effect: it is per role"},
		{"a change that may fail", "{at: 2s, put_group: g, by: group, allow_no_effect: true}", ""},
		{"another rule takes over", "{at: 2s, delete_rule: r}, " + ann, ""},
	} {
		t.Run(row.name, func(t *testing.T) {
			message := warningOnPrincipals(t, `
groups: {g: {node_limit: 1, by: username}, h: {node_limit: 1}}
rules: {r: {group: g, indices: [logs]}, q: {group: h, indices: ["lo*"]}}
load: {web: {burst: 4, from: 10s, index: logs}}
steps: [`+row.steps+"]")
			require.Equal(t, row.want != "", message != "", message)
			require.Contains(t, message, row.want)
		})
	}
}
