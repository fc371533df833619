package shrink

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/explore"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// The node breaks no invariant, so a throttled search stands in for a violation.
func TestFailedInvariantShrinksTheExploredScenario(t *testing.T) {
	f, err := scenario.Parse("f", []byte(`groups: {g: {node_limit: 1}, unused: {}}
explore:
  node: m1
  actors:
    a: [{search: a, group: g, hold: true}]
    b: [{search: b, group: g}]
    reader: [{get_stats: g}]
expect: [{never: b == 429}]
`))
	require.NoError(t, err)
	failed := &result.Result{Profile: "3.10", Exploration: &result.Exploration{}}
	failed.Add(result.Check{Name: "permits_bounded", Verdict: check.Failed, Schedule: "a×6 b"})
	small, err := shrink(t.Context(), f, failed, func(f *scenario.File, last Failure) (Failure, bool) {
		last.Check = "never b == 429"
		_, found, err := Again(f, last, explore.Options{Schedules: 5})
		return found, err == nil && found.Check != ""
	})
	require.NoError(t, err)
	require.Len(t, small.File.Groups, 1)
	require.Len(t, small.File.Explore.Actors, 2)
}
