package shrink_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/goruntime/exact"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/explore"
	"github.com/wlmsim/wlmsim/sim/explore/shrink"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// The expectation fails if a ends before b begins. That takes fewer steps if a times out.
func TestShrinkingDelaysNoRequest(t *testing.T) {
	if testing.Short() || !exact.Enabled {
		t.Skip("slow, and repeatable only in the deterministic build")
	}
	f, err := scenario.Parse("late.yaml", []byte(`
cluster: {managers: 3, data: 1, coordinators: 1}
groups: {g: {node_limit: 1}}
explore:
  actors:
    one: [{search: a, group: g, via: c1, takes: 5s, timeout: 8s}]
    two: [{search: b, group: g, via: c1, takes: 0s}, {crash: m3}]
  observe: {a: a, b: b}
expect: [never: a != 429 and b != 429]`))
	require.NoError(t, err)
	schedule, err := explore.ParseSchedule("one×5 c1>d1.gossip cluster.time one d1>c1.gossip c1>d1.gossip d1>c1.gossip one×4")
	require.NoError(t, err)
	failed, err := explore.Run(f, explore.Options{Schedule: schedule, Loose: true})
	require.NoError(t, err)
	_, delayed := result.DelayNote(failed)
	require.False(t, delayed)

	small, err := shrink.Explore(t.Context(), f, failed)
	require.NoError(t, err)
	replayed, err := explore.Run(small.File, explore.Options{Schedule: small.Failure.Schedule})
	require.NoError(t, err)
	require.Equal(t, check.Failed, replayed.Verdict)
	_, delayed = result.DelayNote(replayed)
	require.False(t, delayed, small.Failure.Schedule)
}
