package scenario_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/scenario"
)

func TestOneNoteIfGroupIDsCanMoveASearch(t *testing.T) {
	const (
		two     = "rules: {t0: {group: a, indices: ['t0-*']}, rest: {group: c, indices: ['*']}}\n"
		three   = "rules: {t0: {group: a, indices: ['t0-*']}, t1: {group: b, indices: ['t1-*']}, rest: {group: c, indices: ['*']}}\n"
		apart   = "rules: {t0: {group: a, indices: ['t0-*']}, t1: {group: b, indices: ['t1-*']}, rest: {group: c, indices: [other]}}\n"
		named   = "rules: {t0: {group: a, users: ['*'], indices: ['t0-*']}, t1: {group: b, users: ['*'], indices: ['t1-*']}, rest: {group: c, indices: ['*']}}\n"
		far     = "remotes: {far: {cluster: {indices: {t0-1: {}}}, groups: {a: {}, b: {}, c: {}},\n  " + three + "  }}\n"
		addsOne = "{at: 10s, put_rule: t1, group: b, indices: ['t1-*']}"
	)
	rows := []struct{ name, file, want string }{
		{"a load", three + "load: {web: {user: ann, index: t0-1, burst: 1}, app: {users: 9, index: t1-1, burst: 9}}", `on index "t0-1" gets group "a" or group "c"`},
		{"no user", three + "steps: [{at: 0s, search: s, index: t0-1}]", "the search has no user"},
		{"a terms lookup", three + "steps: [{at: 0s, search: s, user: ann, index: other, lookups: [t1-1]}]", `search "s" on index "t1-1"`},
		{"an exploration", three + "explore: {node: m1, actors: {one: [{search: s, user: ann, index: t0-1}]}, observe: {s: s.status}}", `search "s"`},
		{"two indices", apart + "steps: [{at: 0s, search: s, user: ann, index: 't0-1,other'}]", `gets group "c" or group "a"`},
		{"on a remote node", far + "steps: [{at: 0s, search: s, user: ann, index: t0-1, via: far-m1}]", `gets group "far-a" or group "far-c"`},
		{"across clusters", far + "steps: [{at: 0s, search: s, user: ann, index: 'far:t0-1'}]", "the search has no user"},
		{"one user of many", "rules: {x: {group: a, users: [user-7], indices: ['t0-*']}, y: {group: b, users: [user-7], indices: ['t1-*']}, z: {group: c, users: [user-7], indices: ['*']}}\n" +
			"load: {web: {users: 9, index: t0-1, burst: 9}}", `load "web"`},
		{"after a new rule", two + "steps: [" + addsOne + ", {at: 20s, search: s, user: ann, index: t0-1}]", `search "s"`},
		{"before a deletion is loaded", three + "steps: [{at: 1s, delete_rule: t1}, {at: 2s, search: s, user: ann, index: t0-1}]", `search "s"`},

		{"two groups", two + "steps: [{at: 0s, search: s, user: ann, index: t0-1}]", ""},
		{"a local search beside remote rules", far + "steps: [{at: 0s, search: s, user: ann, index: t0-1}]", ""},
		{"no overlap", apart + "steps: [{at: 0s, search: s, user: ann, index: t0-1}]", ""},
		{"only the catch-all matches", three + "steps: [{at: 0s, search: s, user: ann, index: other}]", ""},
		{"a header", three + "steps: [{at: 0s, search: s, user: ann, index: t0-1, group: a}]", ""},
		{"rules for any user", named + "steps: [{at: 0s, search: s, user: ann, index: t0-1}]", ""},
		{"another matcher", three + "switches: {rule_match: separate}\nsteps: [{at: 0s, search: s, user: ann, index: t0-1}]", ""},
		{"before a new rule", two + "steps: [" + addsOne + ", {at: 1s, search: s, user: ann, index: t0-1}]", ""},
		{"after a deletion", three + "steps: [{at: 1s, delete_rule: t1}, {at: 20s, search: s, user: ann, index: t0-1}]", ""},
	}

	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			f, err := scenario.Parse("test.yaml", []byte("cluster: {indices: {t0-1: {}, t1-1: {}, other: {}}}\ngroups: {a: {}, b: {}, c: {}}\n"+row.file))
			require.NoError(t, err)
			notes := slices.DeleteFunc(f.Notes(), func(w scenario.Warning) bool { return !strings.Contains(w.Message, "random IDs") })
			if row.want == "" {
				require.Empty(t, notes)
				return
			}
			require.Len(t, notes, 1)
			require.Contains(t, notes[0].Message, row.want)
		})
	}
}

func TestRulesThatMatchOnlyTogetherGetNoWarning(t *testing.T) {
	const file = `
cluster: {indices: {logs: {}, shop: {}}}
groups: {g: {}}
rules: {a: {group: g, users: [alice], indices: [logs]}, b: {group: g, users: [bob], indices: [shop]}}
steps: [{at: 1s, search: s, user: alice, index: shop, expect: 200}]
`
	for switches, warnings := range map[string]int{"{}": 0, "{rule_match: separate}": 2} {
		f, err := scenario.Parse("test.yaml", []byte(file+"switches: "+switches))
		require.NoError(t, err)
		require.Len(t, f.Warnings(), warnings, switches)
	}
}
