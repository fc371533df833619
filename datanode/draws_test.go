package datanode_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/wire"
	"github.com/wlmsim/wlmsim/datanode"
)

func exponential() cluster.ServiceTime {
	return cluster.ServiceTime{Distribution: cluster.Exponential, Mean: time.Second}
}

// Invariant 4. The fast model relies on it, since it has no data nodes.
func TestDrawsPredictTheFirstSearchOfAName(t *testing.T) {
	inBubble(t, datanode.Config{Seed: 7}, func(t *testing.T, f *fixture) {
		r := request("one", -1, 2)
		r.Service = cluster.ServiceTime{Distribution: cluster.Constant, Mean: time.Second}
		f.send(r) // A constant service time uses up no random one.

		r.Service = exponential()
		want := datanode.NewDraws(7, "d1", "m1").Search("one").ServiceTime(r.Service, r.Shards[0])
		require.Equal(t, want, f.send(r).took)
	})
}

// Invariant 4.
func TestEveryPartOfASearchsIdentityChangesItsServiceTime(t *testing.T) {
	seen := map[time.Duration]bool{}
	rows := []struct {
		name                      string
		seed                      uint64
		node, from, search, index string
		shard                     int
	}{
		{"the original", 1, "d1", "m1", "s", "a", 0},
		{"another seed", 2, "d1", "m1", "s", "a", 0},
		{"another node", 1, "d2", "m1", "s", "a", 0},
		{"another coordinator", 1, "d1", "m2", "s", "a", 0},
		{"another search", 1, "d1", "m1", "t", "a", 0},
		{"another index", 1, "d1", "m1", "s", "b", 0},
		{"another shard", 1, "d1", "m1", "s", "a", 1},
		{"the same letters, split elsewhere", 1, "d1m", "1", "s", "a", 0},
	}

	for _, row := range rows {
		draws := datanode.NewDraws(row.seed, row.node, row.from).Search(row.search)
		service := draws.ServiceTime(exponential(), wire.ShardID{Index: row.index, Shard: row.shard})
		require.False(t, seen[service], "%+v", row)
		seen[service] = true
	}
}

func TestNodeForgetsUsedNamesToBoundItsMemory(t *testing.T) {
	inBubble(t, datanode.Config{}, func(t *testing.T, f *fixture) {
		took := func(name string) time.Duration {
			r, began := request(name, -1, 0), time.Now()
			r.Service = exponential()
			ask(t, f.DataNode, r)
			return time.Since(began)
		}

		first := took("one")
		for i := range 5000 {
			took(fmt.Sprint(i))
		}

		require.Equal(t, first, took("one"))
	})
}

func TestExtremeDistributionsGiveValidServiceTimes(t *testing.T) {
	draws, shard := datanode.NewDraws(1, "d1", "m1").Search("one"), wire.ShardID{Index: "logs"}
	rows := []struct {
		service cluster.ServiceTime
		want    time.Duration
	}{
		{cluster.ServiceTime{Distribution: cluster.Pareto, Min: time.Second, Alpha: 1e-9}, cluster.MaxServiceTime},
		{cluster.ServiceTime{Distribution: cluster.LogNormal, P99: time.Second}, 0},
	}

	for _, row := range rows {
		t.Run(string(row.service.Distribution), func(t *testing.T) {
			require.Equal(t, row.want, draws.ServiceTime(row.service, shard))
		})
	}
}
