package world_test

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/internal/world"
	"github.com/wlmsim/wlmsim/sim/node"
	"github.com/wlmsim/wlmsim/sim/result"
)

func markedRow(t *testing.T, r *result.Result) string {
	t.Helper()
	i := slices.IndexFunc(r.StepRows, func(row result.StepRow) bool { return row.FirstFailure })
	require.NotEqual(t, -1, i, "no row is marked")
	return r.StepRows[i].Action
}

func TestFinalExpectationMarksTheResponseOnWhichItFailed(t *testing.T) {
	const steps = "steps: [{at: 0s, search: one}, {at: 1s, search: slow-one}, {at: 2s, search: last}]"
	for _, expectation := range []string{
		"slow-one.status == 429",
		"one == 200 and slow-one == 429",
		"never: one == 429 or not (slow-one == 429)",
		"fails: slow-one == 200",
		`slow-one.error.reason == "one.status at 1s"`,
	} {
		t.Run(expectation, func(t *testing.T) {
			r := run(t, steps+"\nexpect:\n- "+expectation)
			require.Equal(t, []string{"slow-one"}, r.Checks[len(r.Checks)-1].Responses.Items())
			require.Contains(t, markedRow(t, r), `search "slow-one"`)
		})
	}
}

func TestExpectationOfAStepHasItsKindTimeAndValues(t *testing.T) {
	r := run(t, "steps: [{at: 0s, search: a}, {at: 0s, search: b}, {at: 2s, expect: a.status > b.status}]")
	c := r.Checks[len(r.Checks)-1]
	require.Equal(t, check.Expect, c.Kind)
	require.Equal(t, check.Time{Elapsed: 2 * time.Second, Valid: true}, c.At)
	require.Equal(t, []string{"200", "200"}, c.Values.Items())
	require.Equal(t, []string{"a", "b"}, c.Responses.Items())
}

func TestHangHasTheTimeOfTheRequestWithoutAResponse(t *testing.T) {
	const steps = "steps: [{at: 0s, search: throttled, group: g, via: d1}, {at: 1s, search: stuck, group: g, via: m1}]"
	r := run(t, twoPermits+steps, func(o *world.Options) {
		o.Plugin = func(_ context.Context, name string) node.Plugin {
			return node.Plugin{Limiter: &hangingLimiter{node: name}}
		}
	})
	require.Equal(t, check.Time{Elapsed: time.Second, Valid: true}, settlesOf(r).At)
}
