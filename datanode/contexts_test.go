package datanode_test

import (
	"context"
	"fmt"
	"runtime"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/task"
	"github.com/wlmsim/wlmsim/cluster/wire"
	"github.com/wlmsim/wlmsim/datanode"
	"github.com/wlmsim/wlmsim/internal/goruntime/synctest"
	"github.com/wlmsim/wlmsim/internal/testenv"
)

// of returns a request for a context.
func of(phase wire.Phase, number uint64, shards ...int) *wire.SearchRequest {
	r := request("scroll", 0, shards...)
	r.Phase, r.Context = phase, wire.ContextID(fmt.Sprint(number))
	return r
}

func ask(t rapid.TB, d *datanode.DataNode, r *wire.SearchRequest) *wire.SearchAnswer {
	t.Helper()
	a, err := d.Search(context.Background(), "m1", r)
	require.NoError(t, err)
	return a
}

// Invariant 6. The index has one shard.
func TestScrollContextsAgreeWithAModel(t *testing.T) {
	most := "3"
	logs := stateWith(t, "logs", 1, cluster.ServiceTime{})
	logs, err := cluster.Apply(logs, &cluster.PutSettings{Transient: map[string]*string{cluster.SettingMaxScrolls: &most}})
	require.NoError(t, err)
	all := request("all", 0, 0)
	all.Size = 1000
	hits := ask(t, open(t, logs, nil), all).Shards[0].Hits

	type context struct {
		returned  int
		keepAlive time.Duration
		expires   time.Time
	}
	seed := testenv.Seed(t)
	rapid.Check(t, func(rt *rapid.T) {
		defer synctest.Guard(seed)()
		rapid.SyncTest(rt, func(rt *rapid.T) {
			d := datanode.New(datanode.Config{Node: "d1", States: func() *cluster.State { return logs }})
			model := map[uint64]*context{}

			for range rapid.IntRange(1, 40).Draw(rt, "steps") {
				number := rapid.Uint64Range(1, 5).Draw(rt, "number")
				k := model[number]
				if k != nil && !time.Now().Before(k.expires) {
					k = nil
				}

				switch rapid.SampledFrom([]string{"open", "page", "advance", "free", "free all", "wait"}).Draw(rt, "step") {
				case "open":
					r := of(wire.OpenScroll, number, 0)
					r.KeepAlive = time.Duration(rapid.IntRange(1, 20).Draw(rt, "keep alive")) * time.Second
					held := 0
					for _, other := range model {
						if time.Now().Before(other.expires) {
							held++
						}
					}

					failure := ask(rt, d, r).Shards[0].Failure
					if model[number] != nil || held == 3 {
						if k != nil || held == 3 {
							require.NotNil(rt, failure)
							continue
						}
						if failure != nil { // an expired context with this number was still there
							continue
						}
					}
					require.Nil(rt, failure)
					model[number] = &context{0, r.KeepAlive, time.Now().Add(r.KeepAlive)}
				case "page":
					r := of(wire.Query, number, 0)
					r.Size = rapid.IntRange(1, 9).Draw(rt, "size")
					r.KeepAlive = time.Duration(rapid.IntRange(0, 20).Draw(rt, "keep alive")) * time.Second

					a := ask(rt, d, r).Shards[0]
					if k == nil {
						require.Equal(rt, wire.ContextMissing, a.Failure.Kind)
						continue
					}
					require.Equal(rt, hits[k.returned:k.returned+r.Size], a.Hits)
					if r.KeepAlive > k.keepAlive {
						k.keepAlive = r.KeepAlive
					}
					k.expires = time.Now().Add(k.keepAlive)
				case "advance":
					r := of(wire.Advance, number, 0)
					r.Returned = []int{rapid.IntRange(0, 9).Draw(rt, "returned")}
					a := ask(rt, d, r).Shards[0]
					require.Equal(rt, k == nil, a.Failure != nil)
					if k != nil {
						k.returned += r.Returned[0]
						k.expires = time.Now().Add(k.keepAlive)
					}
				case "free":
					freed := ask(rt, d, of(wire.Free, number, 0)).Freed
					require.Equal(rt, k != nil, freed == 1)
					delete(model, number)
				case "free all":
					held := 0
					for _, other := range model {
						if time.Now().Before(other.expires) {
							held++
						}
					}
					require.Equal(rt, held, ask(rt, d, &wire.SearchRequest{Phase: wire.FreeScrolls}).Freed)
					clear(model)
				case "wait":
					time.Sleep(time.Duration(rapid.IntRange(1, 15).Draw(rt, "seconds")) * time.Second)
				}
			}
		})
	})
}

func TestAContextDoesNotExpireWhileASearchUsesIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		logs := stateWith(t, "logs", 1, cluster.ServiceTime{})
		d := datanode.New(datanode.Config{Node: "d1", States: func() *cluster.State { return logs }})
		r := of(wire.OpenScroll, 1, 0)
		r.KeepAlive, r.ServiceTime = time.Second, time.Minute

		// A node drops expired contexts only when a request arrives, so send one during the search.
		time.AfterFunc(30*time.Second, func() { ask(t, d, of(wire.ListPoints, 0)) })
		require.Nil(t, ask(t, d, r).Shards[0].Failure)
		require.Nil(t, ask(t, d, of(wire.Query, 1, 0)).Shards[0].Failure)

		time.Sleep(time.Second)
		require.NotNil(t, ask(t, d, of(wire.Query, 1, 0)).Shards[0].Failure)

		// If the first search fails, its context is deleted.
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		r = of(wire.OpenScroll, 2, 0)
		r.KeepAlive, r.ServiceTime = time.Hour, time.Minute
		_, err := d.Search(ctx, "m1", r)
		require.ErrorIs(t, err, context.DeadlineExceeded)
		require.NotNil(t, ask(t, d, of(wire.Query, 2, 0)).Shards[0].Failure)
	})
}

func TestPointsAreListedByShard(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		logs := stateWith(t, "logs", 3, cluster.ServiceTime{})
		d := datanode.New(datanode.Config{Node: "d1", States: func() *cluster.State { return logs }})

		var points []wire.PointContext
		for number := range 2 {
			r := of(wire.OpenPoint, uint64(number+1), 0, 2)
			r.Point, r.KeepAlive = true, time.Duration(2-number)*time.Minute
			a := ask(t, d, r)
			require.Len(t, a.Shards, 2)
			require.Nil(t, a.Shards[1].Failure)
			for _, shard := range r.Shards {
				points = append(points, wire.PointContext{ID: r.Context, Shard: shard, Created: time.Now().UnixMilli(), KeepAlive: r.KeepAlive})
			}
			time.Sleep(time.Second)
		}

		list := &wire.SearchRequest{Phase: wire.ListPoints}
		require.Equal(t, []wire.PointContext{points[0], points[2], points[1], points[3]}, ask(t, d, list).Points)
		require.Zero(t, ask(t, d, &wire.SearchRequest{Phase: wire.FreeScrolls}).Freed, "points are not scrolls")

		time.Sleep(time.Minute)
		require.Equal(t, points[:2], ask(t, d, list).Points)

		require.Equal(t, 2, ask(t, d, of(wire.Free, 1, 0, 2)).Freed)
		require.Empty(t, ask(t, d, list).Points)
	})
}

// The strings of a decoded message share its memory, so an open scroll could keep
// a large query alive.
func TestAContextDoesNotKeepItsMessageInMemory(t *testing.T) {
	const scrolls, size = 32, 1 << 20
	logs := stateWith(t, "logs", 1, cluster.ServiceTime{})
	d := open(t, logs, nil)
	heap := func() uint64 {
		var m runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&m)
		return m.HeapAlloc
	}

	before := heap()
	for number := range scrolls {
		r := of(wire.OpenScroll, uint64(number), 0)
		r.KeepAlive, r.Query = time.Hour, make([]byte, size)
		r, err := wire.DecodeSearchRequest(r.AppendTo(nil))
		require.NoError(t, err)
		require.Nil(t, ask(t, d, r).Shards[0].Failure)
	}

	require.Less(t, int64(heap())-int64(before), int64(scrolls*size/4))
	require.Equal(t, scrolls, ask(t, d, &wire.SearchRequest{Phase: wire.FreeScrolls}).Freed)
}

// If a search has a distribution, it replaces that of the index. Both use the
// same random stream.
func TestAShardUsesTheServiceTimeOfItsSearch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		own := stateWith(t, "logs", 16, cluster.ServiceTime{Distribution: cluster.LogNormal, P50: 10 * time.Millisecond, P99: 80 * time.Millisecond})
		none := stateWith(t, "logs", 16, cluster.ServiceTime{})
		took := func(s *cluster.State, given cluster.ServiceTime, shards ...int) time.Duration {
			d := datanode.New(datanode.Config{Node: "d1", Seed: 3, States: func() *cluster.State { return s }})
			r := request("one", -1, shards...)
			r.Service = given
			begun := time.Now()
			ask(t, d, r)
			return time.Since(begun)
		}
		distribution := own.Index("logs").ServiceTime

		var each []time.Duration
		for shard := 0; shard < 16; shard += 2 {
			each = append(each, took(none, distribution, shard))
			require.Equal(t, took(own, cluster.ServiceTime{}, shard), each[len(each)-1], "the same as with the distribution of the index")
		}

		require.Equal(t, slices.Max(each), took(none, distribution, 0, 2, 4, 6, 8, 10, 12, 14), "together they take as long as the slowest")
		slices.Sort(each)
		require.Len(t, slices.Compact(each), 8, "each shard has its own service time")

		require.Equal(t, time.Second, took(own, cluster.ServiceTime{Distribution: cluster.Constant, Mean: time.Second}, 0, 2))
	})
}

// The parent task is on the coordinator's node.
func TestShardsAreListedAsTasksWhileTheyAreSearched(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		logs := stateWith(t, "logs", 4, cluster.ServiceTime{})
		tasks := task.New("d1-id")
		d := datanode.New(datanode.Config{Node: "d1", Tasks: tasks, States: func() *cluster.State { return logs }})

		ended := make(chan error, 1)
		go func() {
			r := request("one", time.Hour, 0, 2)
			r.Task, r.Headers = 7, []wire.Header{{Name: "X-Opaque-Id", Value: "mine"}}
			_, err := d.Search(t.Context(), "d2", r)
			ended <- err
		}()
		synctest.Wait()

		list := tasks.List(task.Filter{})
		require.Len(t, list, 2)
		for i, x := range list {
			require.Equal(t, task.ID{Node: logs.Node("d2").ID, Number: 7}, x.Parent)
			require.Equal(t, "mine", x.OpaqueID)
			require.Equal(t, fmt.Sprintf("shardId[[logs][%d]]", 2*i), x.Description)
		}

		tasks.Cancel(t.Context(), task.Filter{Number: list[1].ID.Number}, "enough", false)
		err := <-ended
		require.Equal(t, task.Cancelled, cluster.KindOf(err))
		require.ErrorContains(t, err, "cancelled task with reason: enough")
		require.Zero(t, tasks.Len())
	})
}

// A page reads its scroll's position when it arrives, under the node's lock. Reading it only when the
// hits are written would race with a request that advances the scroll.
func TestRunningPageKeepsItsPositionWhileScrollAdvances(t *testing.T) {
	inBubble(t, datanode.Config{}, func(t *testing.T, f *fixture) {
		hits := f.send(opening(wire.OpenScroll, 1, 0)).Shards[0].Hits
		page := of(wire.Query, 1, 0)
		page.ServiceTime = time.Second
		running := f.start(t.Context(), page)

		advance := of(wire.Advance, 1, 0)
		advance.Returned = []int{3}
		f.send(advance)
		require.Empty(t, running, "the page must still be running")

		require.Equal(t, hits, (<-running).Shards[0].Hits)
		require.Equal(t, hits[3], f.send(page).Shards[0].Hits[0], "the next page starts at the new position")
	})
}
