package scenario_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/scenario"
)

func TestThenChecksTheStepWithTheFile(t *testing.T) {
	f := parse(t, "steps:\n  - {at: 1s, search: one}\n")
	second := scenario.Duration(2 * time.Second)

	g, err := f.Then(second, "put_group: late, node_limit: 1")
	require.NoError(t, err)
	require.Equal(t, second, g.Steps[1].At)
	require.Equal(t, "late", g.Steps[1].PutGroup.Name)
	require.Len(t, f.Steps, 1, "the file itself does not change")

	g, err = g.Then(second, "{search: two, group: late}")
	require.NoError(t, err, "an earlier step's group is known")
	_, err = g.Then(second, "end: one")
	require.NoError(t, err, "the file's own search is known")

	for text, want := range map[string]string{
		"search: one":              `step:1:9: duplicate id "one"`,
		"search: a, group: lte":    `step:1:19: unknown group "lte": did you mean "late"?`,
		"search: a, grup: late":    `step:1:12: unknown key "grup": did you mean "group"?`,
		"search: a, end: one":      "search and end in one step",
		"search: [":                "step:1",
		"crash: m9":                `step:1:8: unknown node "m9"`,
		"{search: a, expect: 5 +}": `step:1:23: unexpected end of expression`,
	} {
		_, err := g.Then(second, text)
		require.ErrorContains(t, err, want, text)
	}
}
