package world_test

import (
	"fmt"
	"runtime"
	"testing"
	"weak"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/sim/internal/world"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// Each state has its own list of indices, so a run that kept all states would need quadratic memory. Here the changes
// come faster than a node reloads its rules or compacts its log.
func TestOldClusterStatesAreFreed(t *testing.T) {
	f, err := scenario.Parse("states.yaml", []byte("cluster: {managers: 1, data: 1, latency: 10µs}"))
	require.NoError(t, err)
	var early weak.Pointer[cluster.State]
	isFreed := false
	_, err = world.Drive(f, world.Options{}, func(c *world.Cluster) {
		leader, err := c.Node("m1")
		require.NoError(t, err)
		for i := range 300 {
			_, err := leader.Propose(c.Player().Context(), &cluster.CreateIndex{Name: fmt.Sprint("x", i), Shards: 1})
			require.NoError(t, err)
			if i == 0 {
				early = weak.Make(leader.State())
			}
		}
		runtime.GC()
		isFreed = early.Value() == nil
	})
	require.NoError(t, err)
	require.True(t, isFreed)
}
