package datanode_test

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/wire"
	"github.com/wlmsim/wlmsim/datanode"
)

type byIndex = map[string]datanode.ShardSearches

func TestSearchesCountServedShardsWithoutTheirTimeInTheQueue(t *testing.T) {
	inBubble(t, datanode.Config{Workers: 1, Queue: 2}, func(t *testing.T, f *fixture) {
		require.Empty(t, f.Searches())

		r := request("one", time.Second, 0, 1, 2)
		r.Shards = append([]wire.ShardID{{Index: "missing"}}, r.Shards...)
		done := f.start(t.Context(), r)
		require.Equal(t, byIndex{"logs": {Current: 3}}, f.Searches())
		require.Equal(t, []cluster.Kind{cluster.TooMany}, f.send(request("rejected", time.Second, 0)).failures())

		<-done
		served := byIndex{"logs": {Total: 3, Primaries: 2, Time: 3 * time.Second}}
		require.Equal(t, served, f.Searches())

		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		require.Error(t, (<-f.start(ctx, request("cancelled", time.Hour, 0))).err)
		require.Equal(t, served, f.Searches())
	})
}

func TestFetchesAreCountedForEachServedShard(t *testing.T) {
	inBubble(t, datanode.Config{Workers: 1, Queue: 1}, func(t *testing.T, f *fixture) {
		f.send(inPhase(wire.Fetch, request("early", 0, 0)))
		require.Empty(t, f.Searches(), "this node has not searched the index")

		f.send(request("one", 0, 0, 1))
		f.send(inPhase(wire.Fetch, request("one", 0, 0, 1)))
		require.EqualValues(t, 2, f.Searches()["logs"].Fetches)

		f.send(inPhase(wire.DFS, request("two", 0, 0, 1)))
		f.send(&wire.SearchRequest{Phase: wire.Fetch, Shards: []wire.ShardID{{Index: "missing"}}})
		f.occupy(2)
		require.Equal(t, []cluster.Kind{cluster.TooMany}, f.send(inPhase(wire.Fetch, request("two", 0, 0))).failures())
		require.EqualValues(t, 2, f.Searches()["logs"].Fetches)
	})
}

func TestContextsAreCountedByKindAndCopy(t *testing.T) {
	inBubble(t, datanode.Config{}, func(t *testing.T, f *fixture) {
		f.send(opening(wire.OpenScroll, 1, 0, 1, 2))
		f.send(opening(wire.OpenPoint, 2, 0, 1))
		stats := f.Searches()["logs"]
		require.EqualValues(t, 3, stats.Total, "opening a point in time searches no shard")
		require.Equal(t, []int{3, 2}, []int{stats.Contexts.Scrolls.Open, stats.Contexts.Points.Open})
		require.Equal(t, []int{2, 1}, []int{stats.PrimaryContexts.Scrolls.Open, stats.PrimaryContexts.Points.Open})

		time.Sleep(time.Second)
		f.send(of(wire.Free, 1, 0, 1, 2))
		time.Sleep(time.Hour)
		stats = f.Searches()["logs"]
		require.Equal(t, wire.ContextCount{Closed: 3, Time: 3 * time.Second}, stats.Contexts.Scrolls)
		require.Equal(t, wire.ContextCount{Closed: 2, Time: 2 * time.Minute}, stats.Contexts.Points, "until they expired")
		require.Equal(t, wire.ContextCount{Closed: 1, Time: time.Minute}, stats.PrimaryContexts.Points)
	})
}

func TestTotalsSurviveTheDeletionOfAnIndex(t *testing.T) {
	inBubble(t, datanode.Config{}, func(t *testing.T, f *fixture) {
		f.send(request("one", time.Second, 0, 1))
		f.send(inPhase(wire.Fetch, request("one", 0, 0)))
		f.send(opening(wire.OpenScroll, 1, 0, 1))
		f.send(opening(wire.OpenPoint, 2, 0))
		f.send(&wire.SearchRequest{Shards: []wire.ShardID{{Index: "other"}}})
		running := f.start(t.Context(), request("running", 5*time.Second, 0))

		time.Sleep(time.Second)
		f.apply(&cluster.DeleteIndex{Name: "logs"})

		one, two := wire.ContextCount{Closed: 1, Time: time.Second}, wire.ContextCount{Closed: 2, Time: 2 * time.Second}
		deleted := datanode.ShardSearches{
			Total: 4, Primaries: 2, Fetches: 1, Current: 1, Time: 2 * time.Second,
			Contexts:        wire.ContextCounts{Scrolls: two, Points: one},
			PrimaryContexts: wire.ContextCounts{Scrolls: one, Points: one},
		}
		require.Equal(t, byIndex{"": deleted, "other": {Total: 1, Primaries: 1}}, f.Searches())

		<-running
		deleted.Total, deleted.Primaries, deleted.Current, deleted.Time = 5, 3, 0, 7*time.Second
		require.Equal(t, deleted, f.Searches()[""])
	})
}

func TestNewIndexInheritsNothingFromADeletedOneOfItsName(t *testing.T) {
	inBubble(t, datanode.Config{}, func(t *testing.T, f *fixture) {
		f.send(opening(wire.OpenScroll, 1, 0))
		old := f.state.Load()

		f.apply(&cluster.DeleteIndex{Name: "logs"}, &cluster.CreateIndex{Name: "logs", UUID: "second", Shards: 1})
		require.Equal(t, []cluster.Kind{wire.ContextMissing}, f.send(of(wire.Query, 1, 0)).failures())
		f.send(request("new", time.Second, 0))

		newest := f.state.Swap(old) // A search may have read its state before the deletion.
		f.send(request("late", time.Minute, 0))
		f.state.Store(newest)

		require.Equal(t, datanode.ShardSearches{Total: 1, Primaries: 1, Time: time.Second}, f.Searches()["logs"])
		require.EqualValues(t, 2, f.Searches()[""].Total)
	})
}

func TestContextThatExpiredBeforeItsIndexWasDeletedLivedUntilItExpired(t *testing.T) {
	inBubble(t, datanode.Config{}, func(t *testing.T, f *fixture) {
		f.send(opening(wire.OpenScroll, 1, 0))

		time.Sleep(time.Hour)
		f.apply(&cluster.DeleteIndex{Name: "logs"})
		f.send(&wire.SearchRequest{Shards: []wire.ShardID{{Index: "other"}}})

		require.Equal(t, wire.ContextCount{Closed: 1, Time: time.Minute}, f.Searches()[""].Contexts.Scrolls)
	})
}

func TestResponseHasTheMovingAverageOfServiceTimes(t *testing.T) {
	inBubble(t, datanode.Config{}, func(t *testing.T, f *fixture) {
		require.InDelta(t, 3*time.Second, f.send(request("one", 10*time.Second, 0)).Average, 1)
		require.InDelta(t, 8100*time.Millisecond, f.send(request("two", 20*time.Second, 0)).Average, 1)
	})
}
