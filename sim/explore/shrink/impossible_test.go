package shrink_test

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/explore/shrink"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// The time limit can end the shrinking at any file, so none on the way may have a new impossible step. Here
// it ends just after the first cut has been tried, which moves all holds to m1.
func TestShrinkingAddsNoImpossibleStep(t *testing.T) {
	f, err := scenario.Parse("f", []byte(`cluster: {managers: 3, data: 1}
steps:
  - {at: 0s, delay: cluster.proposed, node: m1, for: 1s}
  - {at: 0s, delay: cluster.proposed, node: m2, for: 1s}
  - {at: 0s, delay: cluster.proposed, node: m3, for: 1s}
`))
	require.NoError(t, err)
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	sawImpossible := false
	alwaysFails := func(ctx context.Context, f *scenario.File, seed uint64) (*result.Result, error) {
		r, err := inProcess(ctx, f, seed)
		require.NoError(t, err)
		if r.Verdict == check.Inconclusive {
			sawImpossible = true
		} else if sawImpossible {
			stop()
		}
		r.Add(result.Check{Name: "no_panic", Verdict: check.Failed})
		return r, nil
	}
	failed, err := alwaysFails(ctx, f, 0)
	require.NoError(t, err)

	small, err := shrink.Run(ctx, f, failed, nil, alwaysFails)
	require.NoError(t, err)
	require.True(t, sawImpossible)
	require.False(t, small.Least)
	replay, err := inProcess(t.Context(), small.File, 0)
	require.NoError(t, err)
	require.Equal(t, check.Passed, replay.Verdict, "%s", scenario.Print(small.File))
}

// Moving everything to d1 would make the count of members false.
func TestShrinkingFailsNoExpectationOfAGeneratedCluster(t *testing.T) {
	f, err := scenario.Parse("f", []byte(`generated: true
cluster: {managers: 1, data: 2, indices: {logs: {shards: 2}}}
steps:
  - {at: 0s, search: s, index: logs, expect: ['shards.total == 2']}
  - {at: 1s, expect: ['state.d2.members == 3']}
`))
	require.NoError(t, err)
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	runsOnOneDataNode := 0
	alwaysFails := func(ctx context.Context, f *scenario.File, seed uint64) (*result.Result, error) {
		r, err := inProcess(ctx, f, seed)
		require.NoError(t, err)
		require.Equal(t, check.Passed, r.Verdict, "%s", scenario.Print(f))
		if f.Cluster.Data == 1 {
			runsOnOneDataNode++
			stop()
		}
		r.Add(result.Check{Name: "no_panic", Verdict: check.Failed})
		return r, nil
	}
	failed, err := alwaysFails(ctx, f, 0)
	require.NoError(t, err)

	_, err = shrink.Run(ctx, f, failed, nil, alwaysFails)
	require.NoError(t, err)
	require.Positive(t, runsOnOneDataNode)
}
