package world_test

import (
	"regexp"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

// The client does not know which events belong to which item. A row must not mix the facts of two items.
func TestRowOfAMultiSearchKeepsItsItemsApart(t *testing.T) {
	const batch = "- {at: 1s, search: batch, group: g, via: m1, searches: 3, takes: {mean: 1s}}\n"
	for _, test := range []struct {
		name, file string
		want       []string // a pattern for each result of the row, in any order
	}{
		{
			name: "monitor mode",
			file: "groups: {g: {node_limit: 1, resiliency_mode: monitor}}\nsteps:\n" + batch,
			want: []string{`^1× 200[^;]*; permit 1 of 1 in group "g"$`, `^2× 200[^;]*; ran without a permit`},
		}, {
			name: "lost 429s",
			file: "profile: submitted\ngroups: {g: {node_limit: 1}}\nsteps:\n- {at: 500ms, fail: counts, node: m1, for: 2s}\n" + batch,
			want: []string{`^1× 200[^;]*; permit 1 of 1 in group "g"$`, `^2× 200[^;]*; over the limit, but admitted`},
		}, {
			name: "a permit for each item",
			file: "groups: {g: {node_limit: 3}}\nsteps:\n" + batch,
			want: []string{`^3× 200[^;]*; permit [^;]* of 3 in group "g"$`},
		}, {
			name: "two causes of 429s",
			file: "groups: {g: {shared_limit: 1}}\nsteps:\n- {at: 500ms, delay: wlm.shared_grant, node: d1, for: 2s}\n" + batch,
			want: []string{`^1× 429 owner unavailable[^;]*$`, `^2× 429 shared limit.* held the shared permit$`},
		},
	} {
		t.Run(test.name, func(t *testing.T) {
			rows := run(t, "cluster: {managers: 1, data: 1}\n"+test.file).StepRows
			results := rows[len(rows)-1].Results
			require.Len(t, results, len(test.want), "%q", results)
			for _, pattern := range test.want {
				require.True(t, slices.ContainsFunc(results, regexp.MustCompile(pattern).MatchString), "%s is not in %q", pattern, results)
			}
		})
	}
}
