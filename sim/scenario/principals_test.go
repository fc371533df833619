package scenario_test

import (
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
