//go:build race

package interleave_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/wire"
	"github.com/wlmsim/wlmsim/datanode"
	"github.com/wlmsim/wlmsim/sim/interleave"
)

// A shard search can be killed between its submission to the pool and the check whether it has
// ended. No step lies there, so only a controlled schedule shows the race detector that window.
func TestDataNodeHasNoDataRaceWithAnEarlyKill(t *testing.T) {
	needHooks(t)
	state, err := cluster.Apply(cluster.Empty(), &cluster.PutNode{Node: cluster.Node{Name: "d1", ID: "d1", Roles: []cluster.Role{cluster.Data}}})
	require.NoError(t, err)
	state, err = cluster.Apply(state, &cluster.CreateIndex{Name: "logs", UUID: "logs", Shards: 1, Memory: 0.1})
	require.NoError(t, err)
	options := interleave.Options{Schedules: 100, Packages: []string{"github.com/wlmsim/wlmsim/datanode"}}
	interleave.Test(t, options, func(t testing.TB) {
		d := datanode.New(datanode.Config{Node: "d1", States: func() *cluster.State { return state }})
		together(func() {
			_, err := d.Search(t.Context(), "d1", &wire.SearchRequest{Phase: wire.Query, Shards: []wire.ShardID{{Index: "logs"}}, ServiceTime: time.Second})
			assert.NoError(t, err)
		}, func() {
			for _, running := range d.Usage() {
				running.Cancel("killed")
			}
		})
	})
}
