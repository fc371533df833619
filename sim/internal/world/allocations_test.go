package world_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/internal/world"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// The count covers the client, the nodes, the network, the history and the invariants. It is the
// difference between two runs of equal length, so the cluster's own work cancels out.
func TestAllocationsPerSimulatedSearch(t *testing.T) {
	testenv.Slow(t)
	if testenv.Race() {
		t.Skip("the race detector changes the number of allocations")
	}
	allocations := func(shards, searches int) float64 {
		f, err := scenario.Parse("allocations.yaml", fmt.Appendf(nil, `
cluster: {managers: 1, data: 3, indices: {logs: {shards: %d}}}
load: {l: {user: u, via: m1, every: 2ms, for: %dms, takes: 1ms}}
steps: [{at: 1s, expect: true}]
`, shards, 2*searches))
		require.NoError(t, err)
		return testing.AllocsPerRun(1, func() {
			r, err := world.Run(f, world.Options{})
			require.NoError(t, err)
			require.Equal(t, searches, r.Loads["l"].Served)
		})
	}
	for shards, limit := range map[int]float64{1: 110, 6: 560} {
		perSearch := (allocations(shards, 300) - allocations(shards, 50)) / 250
		t.Logf("%d shards: %.0f allocations per search", shards, perSearch)
		require.Less(t, perSearch, limit, "allocations per search of %d shards", shards)
	}
}
