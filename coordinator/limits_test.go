package coordinator_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/coordinator"
	"github.com/wlmsim/wlmsim/internal/goruntime/synctest"
)

// The default is five concurrent shards, also for a point in time and the first
// page of a scroll. Further pages have no limit.
func TestConcurrentShardRequestsAreLimitedPerNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, options{dataNodes: 1, shards: 20})
		takes := func(rounds time.Duration, r coordinator.Request) *coordinator.Response {
			r.Size, r.ServiceTime = 1, time.Second
			response := requireCompleted(t, w.search(t.Context(), r))
			require.Equal(t, rounds*time.Second, response.Took)
			return response
		}

		takes(4, coordinator.Request{Index: "logs"})
		takes(10, coordinator.Request{Index: "logs", MaxConcurrentShards: 2})

		first := takes(4, coordinator.Request{Index: "logs", Scroll: time.Minute})
		takes(1, coordinator.Request{ScrollID: first.ScrollID, Scroll: time.Minute})

		point, err := w.c.OpenPoint(t.Context(), coordinator.PointRequest{Index: "logs", KeepAlive: time.Minute})
		require.NoError(t, err)
		takes(4, coordinator.Request{PointID: point.ID})
	})
}

// modelDuration returns how long the tasks take if they start in order and at most limit
// of them run at a time.
func modelDuration(tasks []time.Duration, limit int) time.Duration {
	free := make([]time.Duration, limit)
	for _, task := range tasks {
		slices.Sort(free)
		free[0] += task
	}
	return slices.Max(free)
}

// A search takes as long as its slowest data node, which searches a limited
// number of shards at a time.
func TestTheDurationOfASearchAgreesWithAModel(t *testing.T) {
	const shards = 24
	service := cluster.ServiceTime{Distribution: cluster.LogNormal, P50: 10 * time.Millisecond, P99: 80 * time.Millisecond}
	took := func(nodes, most int, chosen ...int) (d time.Duration) {
		synctest.Test(t, func(t *testing.T) {
			w := buildWorld(t, options{dataNodes: nodes, shards: shards, service: service, quiet: true})
			defer w.close()
			r := coordinator.Request{
				ID: "one", Index: "logs", ServiceTime: -1, MaxConcurrentShards: most,
				Preference: "_shards:" + strings.ReplaceAll(strings.Trim(fmt.Sprint(chosen), "[]"), " ", ","),
			}
			d = requireCompleted(t, w.search(t.Context(), r)).Took
		})
		return d
	}

	alone := map[[2]int]time.Duration{} // by number of nodes and shard
	rapid.Check(t, func(rt *rapid.T) {
		nodes := rapid.IntRange(1, 3).Draw(rt, "nodes")
		most := rapid.IntRange(0, 8).Draw(rt, "most")
		chosen := rapid.SliceOfNDistinct(rapid.IntRange(0, shards-1), 1, shards, rapid.ID).Draw(rt, "shards")
		slices.Sort(chosen)

		held := make([][]time.Duration, nodes)
		for _, shard := range chosen {
			place := [2]int{nodes, shard}
			if _, known := alone[place]; !known {
				alone[place] = took(nodes, 0, shard)
			}
			held[shard%nodes] = append(held[shard%nodes], alone[place])
		}
		var want time.Duration
		for _, tasks := range held {
			limit := most
			if most == 0 {
				limit = 5
			}
			want = max(want, modelDuration(tasks, limit))
		}

		if got := took(nodes, most, chosen...); got != want {
			rt.Fatalf("the search took %v, want %v", got, want)
		}
	})
}

// The API rejects this value, but an older version may have stored it.
func TestAStoredReduceSizeOfOneIsIgnored(t *testing.T) {
	w := newWorld(t, options{shards: 6})
	w.apply(&cluster.CreateGroup{Group: cluster.Group{
		ID: "id-old", Name: "old", ResiliencyMode: cluster.Enforced, ResourceLimits: map[string]float64{"cpu": 0.01},
		Settings: map[string]string{"search.batched_reduce_size": "1"},
	}})

	require.Equal(t, 1, requireCompleted(t, w.search(t.Context(), searchIn("one", "old"))).ReducePhases)
}
