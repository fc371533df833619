package scenario_test

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestNeverThrottledFollowsTheChargedName(t *testing.T) {
	for _, row := range []struct {
		profile, attribute, user string
		warns                    bool
	}{
		{"submitted", "role", "x,role|admin", false}, // The comma lends the role admin.
		{"reviewed", "role", "x,role|admin", true},
		{"submitted", "username", ",x", true}, // The comma leaves an empty name.
		{"reviewed", "username", ",x", false},
	} {
		warnings := parse(t, `profile: `+row.profile+`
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
