package size_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/simtest"
)

func TestWarningIfTheCombinedMatcherMovesASearch(t *testing.T) {
	const file = `
cluster: {managers: 1, data: 1, indices: {logs: {}, shop: {}}}
users: {carol: [ops]}
groups: {g: {node_limit: 3}, h: {}}
rules: {%s}
load:
  nightly: {user: alice, index: logs, burst: 2}
  other: {%s, burst: 1}
`
	const (
		userAndIndex = "a: {group: g, users: [alice]}, b: {group: g, indices: [logs]}"
		ownIndices   = "a: {group: g, users: [alice], indices: [logs]}, b: {group: g, users: [bob], roles: [ops], indices: [shop]}"
		tagged       = `load "other" into group "g" instead of the default group`
	)
	rows := []struct{ name, rules, other, want string }{
		{"a user and an index", userAndIndex, "user: bob, index: shop", tagged},
		{"each user searches their own index", ownIndices, "user: bob, index: shop", ""},
		{"the other user's index", ownIndices, "user: bob, index: logs", tagged},
		{"by a role", ownIndices, "user: carol, index: logs", tagged},
		{"from another group", ownIndices + ", c: {group: h, indices: [logs]}", "user: bob, index: logs", `into group "g" instead of group "h"`},
		{"a header", userAndIndex, "user: bob, index: shop, group: h", ""},
		{"no user", userAndIndex, "index: shop", tagged},
		{"no user, and rules for indices", "a: {group: g, indices: [logs]}, b: {group: g, indices: [x]}", "index: shop", ""},
		{"no user, and rules for users", ownIndices, "index: shop", ""},
		{"as advised", "a: {group: g, users: [alice]}", "user: bob, index: logs, group: g", ""},
	}
	for _, row := range testenv.Sample(rows) {
		t.Run(row.name, func(t *testing.T) {
			const combines = "combines the rules of a group"
			text := fmt.Sprintf(file, row.rules, row.other)
			s := answer(t, writeFile(t, text), goal("nightly.throttled < 2%")).Sizing
			for _, sentences := range [][]string{s.Answer, s.Brief} {
				said := strings.Join(sentences, "\n")
				require.Equal(t, row.want != "", strings.Contains(said, combines), said)
				require.Contains(t, said, row.want)
			}

			notes := fmt.Sprint(simtest.Run(t, simtest.Options{Scenario: text}, nil).Notes)
			require.Equal(t, row.want != "", strings.Contains(notes, combines), "the notes of a run: %s", notes)
		})
	}
}
