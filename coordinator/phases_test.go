package coordinator_test

import (
	"bytes"
	"fmt"
	"math"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/wire"
	"github.com/wlmsim/wlmsim/coordinator"
)

func searchError(t *testing.T, err error) *coordinator.SearchError {
	t.Helper()
	var failed *coordinator.SearchError
	require.ErrorAs(t, err, &failed)
	return failed
}

func TestFetchGoesOnlyToShardsWithHitsOfThePage(t *testing.T) {
	inBubble(t, options{}, func(t *testing.T, w *tracedWorld) {
		rows := []struct {
			name    string
			request coordinator.Request
			fetched int
		}{
			{"one hit", coordinator.Request{Size: 1}, 1},
			{"a later page", coordinator.Request{From: 20, Size: 30}, 30},
			{"no hits", coordinator.Request{}, 0},
			{"a count", coordinator.Request{Size: 10, Count: true}, 0},
			{"a single shard", coordinator.Request{Size: 10, Preference: "_shards:0"}, 0},
		}

		for _, row := range rows {
			w.inject(nil)
			requireCompleted(t, w.search(t.Context(), row.request))

			fetched := 0
			for _, m := range w.sent(wire.Fetch) {
				require.Len(t, m.Returned, len(m.Shards), row.name)
				require.NotContains(t, m.Returned, 0, row.name)
				for _, n := range m.Returned {
					fetched += n
				}
			}
			require.Equal(t, row.fetched, fetched, row.name)
			require.Empty(t, w.sent(wire.Advance), row.name)
		}
	})
}

func TestFailuresOfAllPhasesAreSummedAndSorted(t *testing.T) {
	inBubble(t, options{}, func(t *testing.T, w *tracedWorld) {
		r := searchLogs()
		r.Size = 200

		w.inject(rejected().on(wire.Query, "d3").and(rejected().on(wire.Fetch, "d1")))
		shards := requireCompleted(t, w.search(t.Context(), r)).Shards
		require.Equal(t, coordinator.ShardSummary{Total: 6, Successful: 2, Failed: 4, Failures: shards.Failures}, shards)
		require.Equal(t, []int{0, 2, 3, 5}, failedShards(shards.Failures))

		w.set(cluster.SettingAllowPartialResults, "false")
		require.Equal(t, coordinator.PartialFailure, searchError(t, w.search(t.Context(), r).err).Reason)
	})
}

func TestDFSPrecedesTheQueryOnTheCopiesThatResponded(t *testing.T) {
	inBubble(t, options{}, func(t *testing.T, w *tracedWorld) {
		r := searchLogs()
		want := requireCompleted(t, w.search(t.Context(), r))
		require.Empty(t, w.sent(wire.DFS))

		r.DFS = true
		require.Equal(t, want, requireCompleted(t, w.search(t.Context(), r)))

		w.inject(rejected().on(wire.DFS, "d2"))
		shards := requireCompleted(t, w.search(t.Context(), r)).Shards
		require.Equal(t, coordinator.ShardSummary{Total: 6, Successful: 4, Failed: 2, Failures: shards.Failures}, shards)
		require.Equal(t, []string{"d1", "d3"}, w.receivers(wire.Query))

		r.AllowPartial = new(false)
		require.Equal(t, "dfs", searchError(t, w.search(t.Context(), r).err).Phase)

		w.inject(nil)
		r.Preference = "_shards:1"
		requireCompleted(t, w.search(t.Context(), r))
		require.Empty(t, w.sent(wire.DFS), "a single shard has all term statistics")
	})
}

func TestLimitOfConcurrentShardsAppliesToTheFirstPhaseOnly(t *testing.T) {
	inBubble(t, options{dataNodes: 1}, func(t *testing.T, w *tracedWorld) {
		w.inject(delayed(time.Second).on(wire.DFS))
		r := coordinator.Request{DFS: true, MaxConcurrentShards: 2, ServiceTime: time.Minute}
		require.Equal(t, 3*time.Second+time.Minute, requireCompleted(t, w.search(t.Context(), r)).Took)
	})
}

func TestShardsOfANodeShareARequestUnlessALimitSeparatesThem(t *testing.T) {
	rows := []struct {
		limit, requests int
	}{
		{5, 6},
		{6, 1},
	}

	for _, row := range rows {
		t.Run(fmt.Sprint("limit=", row.limit), func(t *testing.T) {
			inBubble(t, options{dataNodes: 1}, func(t *testing.T, w *tracedWorld) {
				requireCompleted(t, w.search(t.Context(), coordinator.Request{MaxConcurrentShards: row.limit}))
				require.Len(t, w.sent(wire.Query), row.requests)
			})
		})
	}
}

func TestSlowestShardIsOneThatNeverWaitsForTheOthers(t *testing.T) {
	inBubble(t, options{dataNodes: 2, shards: 20}, func(t *testing.T, w *tracedWorld) {

		slowNodes := map[string]bool{}
		for range 10 {
			w.inject(nil)
			r := coordinator.Request{ServiceTime: time.Second, SlowestShard: time.Minute}
			require.Equal(t, time.Minute, requireCompleted(t, w.search(t.Context(), r)).Took)

			slow := slices.DeleteFunc(w.sent(wire.Query), func(m message) bool { return m.ServiceTime == time.Second })
			require.Len(t, slow, 1)
			require.Len(t, slow[0].Shards, 1)
			slowNodes[slow[0].node] = true
		}
		require.Len(t, slowNodes, 2)

		noShards := coordinator.Request{Index: "none*", SlowestShard: time.Minute}
		require.Zero(t, requireCompleted(t, w.search(t.Context(), noShards)).Took)
	})
}

func TestLongQueryTravelsAsItsDigest(t *testing.T) {
	inBubble(t, options{shards: 1}, func(t *testing.T, w *tracedWorld) {
		sent := func(letter string, length int) []byte {
			w.inject(nil)
			requireCompleted(t, w.search(t.Context(), coordinator.Request{Query: bytes.Repeat([]byte(letter), length)}))
			return w.sent(wire.Query)[0].Query
		}

		require.Len(t, sent("a", 4096), 4096)
		require.Len(t, sent("a", 4097), 32)
		require.NotEqual(t, sent("a", 4097), sent("b", 4097))
	})
}

func TestCountRequestsNoHitsWhateverItsWindow(t *testing.T) {
	inBubble(t, options{}, func(t *testing.T, w *tracedWorld) {
		r := requireCompleted(t, w.search(t.Context(), coordinator.Request{Count: true, From: math.MaxInt32, Size: 10}))
		require.Positive(t, r.Count)
		require.Nil(t, r.Hits)
	})
}

func TestNegativeWindowFailsBeforeAnyRequest(t *testing.T) {
	inBubble(t, options{}, func(t *testing.T, w *tracedWorld) {
		require.ErrorContains(t, w.search(t.Context(), coordinator.Request{From: -1}).err, "[from] parameter cannot be")
		require.ErrorContains(t, w.search(t.Context(), coordinator.Request{Size: -1}).err, "[size] parameter cannot be")
		require.Zero(t, w.asked.Load())
	})
}

func TestStoredIndexIsSearchedButAddsNoHits(t *testing.T) {
	inBubble(t, options{}, func(t *testing.T, w *tracedWorld) {
		w.apply(&cluster.CreateIndex{Name: "kept", Shards: 2})
		r := searchLogs()
		want := requireCompleted(t, w.search(t.Context(), r))
		want.Shards.Total, want.Shards.Successful = 8, 8

		r.Index, r.Stored = "kept,logs", []string{"kept"}
		require.Equal(t, want, requireCompleted(t, w.search(t.Context(), r)))
	})
}

func TestEachReducePhaseTakesOneBatch(t *testing.T) {
	rows := []struct {
		batch int
		want  int // for six shards
	}{
		{0, 1},
		{2, 5},
		{3, 3},
		{5, 2},
		{6, 1},
	}

	for _, row := range rows {
		t.Run(fmt.Sprint("batch=", row.batch), func(t *testing.T) {
			inBubble(t, options{}, func(t *testing.T, w *tracedWorld) {
				response := requireCompleted(t, w.search(t.Context(), coordinator.Request{BatchedReduce: row.batch}))
				require.Equal(t, row.want, response.ReducePhases)
			})
		})
	}
}
