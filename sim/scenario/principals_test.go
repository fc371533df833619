package scenario_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/scenario"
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

func TestWarningsOnPrincipalsAllowForChangesOfTheGroup(t *testing.T) {
	const ann = "{at: 30s, search: a, user: ann, group: g}"
	for _, row := range []struct{ name, steps, want string }{
		{"no change", ann, "load web is never throttled by its group's limit: that"},
		{"a new attribute", "{at: 2s, put_group: g, by: role}", "throttles nothing once put_group g takes effect: it is per role"},
		{"a new group of that name", "{at: 2s, delete_group: g}, {at: 7s, put_group: g, node_limit: 1}", ""},
		{"a change that may fail", "{at: 2s, put_group: g, by: group, allow_no_effect: true}", ""},
		{"another rule takes over", "{at: 2s, delete_rule: r}, " + ann, ""},
	} {
		t.Run(row.name, func(t *testing.T) {
			warnings := parse(t, `
groups: {g: {node_limit: 1, by: username}, h: {node_limit: 1}}
rules: {r: {group: g, indices: [logs]}, q: {group: h, indices: ["lo*"]}}
load: {web: {burst: 4, from: 10s, index: logs}}
steps: [`+row.steps+"]").Warnings()
			about := slices.IndexFunc(warnings, func(w scenario.Fault) bool { return strings.Contains(w.Message, "is per ") })
			require.Equal(t, row.want != "", about >= 0, warnings)
			if about >= 0 {
				require.Contains(t, warnings[about].Message, row.want)
			}
		})
	}
}
