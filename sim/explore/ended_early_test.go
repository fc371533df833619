package explore_test

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/explore"
	"github.com/wlmsim/wlmsim/sim/result"
)

// everyKind has every kind of expectation. Its first schedule admits a, and later ones admit b or c.
const everyKind = `groups: {g: {node_limit: 1}}
explore:
  node: m1
  preemptions: 0
  actors:
    a: [{search: a, group: g, hold: true}]
    b: [{search: b, group: g, hold: true, expect: 429}]
    c: [{search: c, group: g, hold: true}]
expect: [a == 200, never: c == 200, sometimes: a == 200, sometimes: c == 200, fails: b == 200]
`

// decided returns the verdict of each check of the scenario, and the names of the invariants that have passed.
func decided(r *result.Result) (expectations []check.Verdict, passedInvariants []string) {
	for _, c := range r.Checks {
		switch {
		case c.FromScenario():
			expectations = append(expectations, c.Verdict)
		case c.Verdict == check.Passed:
			passedInvariants = append(passedInvariants, c.Name)
		}
	}
	return expectations, passedInvariants
}

func TestStoppedExplorationPassesOnlyWhatOneScheduleDecides(t *testing.T) {
	const passed, failed, open = check.Passed, check.Failed, check.NotChecked
	f := parse(t, everyKind)
	whole, invariants := decided(run(t, f, explore.Options{}))
	require.Equal(t, []check.Verdict{failed, failed, failed, passed, passed, check.ExpectedFailure}, whole)
	require.NotEmpty(t, invariants)

	cancelled, cancel := context.WithCancel(t.Context())
	cancel()
	for name, o := range map[string]explore.Options{
		"cancelled": {Context: cancelled},
		"by a hook": {Context: t.Context(), Stop: stopAtOnce},
	} {
		t.Run(name, func(t *testing.T) {
			r, err := explore.Run(f, o)
			require.Equal(t, o.Context.Err(), err)
			require.Equal(t, 1, r.Exploration.Schedules)
			require.Equal(t, check.Inconclusive, r.Verdict)
			expectations, invariants := decided(r)
			require.Equal(t, []check.Verdict{open, open, open, passed, check.Inconclusive, check.ExpectedFailure}, expectations)
			require.Empty(t, invariants)
		})
	}

	t.Run("a maximum of schedules is no stop", func(t *testing.T) {
		expectations, invariants := decided(run(t, f, explore.Options{Schedules: 1}))
		require.Equal(t, []check.Verdict{passed, passed, passed}, expectations[:3])
		require.NotEmpty(t, invariants)
	})
}

// The parent process reports this result if it has to kill the worker.
func TestFailureInTheProgressHasNoPassedInvariant(t *testing.T) {
	_, progress := watched(t, everyKind, 0)
	_, invariants := decided(progress[len(progress)-1].Failure)
	require.Empty(t, invariants)
}

func TestStoppedExplorationKeepsAViolationThatTheFileRequires(t *testing.T) {
	const file = "profile: submitted\nbreaks: {submitted: [principal_stays]}\nexplore:\n  node: m1\n" +
		"  actors: {a: [{search: a, group: g, user: alice}], b: [{search: b, group: g, user: bob}]}\n" +
		"groups: {g: {node_limit: 1, attribute: username}}"
	expectations, _ := decided(run(t, parse(t, file), explore.Options{Stop: stopAtOnce}))
	require.Equal(t, []check.Verdict{check.Passed}, expectations)
}

func stopAtOnce(int, func() *result.Result) bool { return true }
