package datanode_test

import (
	"context"
	"fmt"
	"log/slog"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/cluster/wire"
	"github.com/wlmsim/wlmsim/datanode"
	"github.com/wlmsim/wlmsim/internal/goruntime/synctest"
)

// stateWith returns a state with data nodes d1 and d2 and an index. Its even
// shards are on d1.
func stateWith(t testing.TB, index string, shards int, service cluster.ServiceTime) *cluster.State {
	s := cluster.Empty()
	commands := []cluster.Command{
		&cluster.PutNode{Node: cluster.Node{Name: "d1", ID: "1", Roles: []cluster.Role{cluster.Data}}},
		&cluster.PutNode{Node: cluster.Node{Name: "d2", ID: "2", Roles: []cluster.Role{cluster.Data}}},
		&cluster.CreateIndex{Name: index, Shards: shards, ServiceTime: service},
	}
	for _, c := range commands {
		var err error
		s, err = cluster.Apply(s, c)
		require.NoError(t, err)
	}
	return s
}

// open returns data node d1. change, if not nil, modifies its config.
func open(t testing.TB, s *cluster.State, change func(*datanode.Config)) *datanode.DataNode {
	c := datanode.Config{Node: "d1", Seed: 7, States: func() *cluster.State { return s }}
	if change != nil {
		change(&c)
	}
	return datanode.New(c)
}

// request returns a request for shards of index logs.
func request(search string, service time.Duration, shards ...int) *wire.SearchRequest {
	r := &wire.SearchRequest{Search: search, Group: "g", Query: []byte("q"), Size: 10, ServiceTime: service}
	for _, shard := range shards {
		r.Shards = append(r.Shards, wire.ShardID{Index: "logs", Shard: shard})
	}
	return r
}

// Invariant 3.
func TestAnswersDependOnlyOnIndexShardAndQuery(t *testing.T) {
	logs := stateWith(t, "logs", 8, cluster.ServiceTime{})
	ask := func(change func(*datanode.Config), r *wire.SearchRequest) *wire.SearchAnswer {
		a, err := open(t, logs, change).Search(t.Context(), "m1", r)
		require.NoError(t, err)
		return a
	}

	first := ask(nil, request("one", 0, 0, 2, 4, 6))
	again := ask(func(c *datanode.Config) { c.Seed = 99 }, request("two", 0, 0, 2, 4, 6))
	require.Equal(t, first, again, "the answer does not depend on seed and search")

	other := request("one", 0, 0, 2, 4, 6)
	other.Query = []byte("r")
	require.NotEqual(t, first, ask(nil, other), "the answer depends on the query")

	wide := request("one", 0, 0)
	wide.From, wide.Size = 5, 15
	all := ask(nil, wide).Shards[0]
	require.Len(t, all.Hits, 20, "a shard returns its best from+size")
	require.Equal(t, first.Shards[0].Hits, all.Hits[:10], "a longer page starts with the same hits")

	seen := map[string]bool{}
	for i, a := range first.Shards {
		require.Nil(t, a.Failure)
		require.Equal(t, wire.ShardID{Index: "logs", Shard: 2 * i}, a.Shard, "in the order of the request")
		require.Positive(t, a.Searched)
		require.LessOrEqual(t, a.Total, a.Searched)
		require.Equal(t, a.MaxScore, a.Hits[0].Score)
		require.Len(t, a.Hits, 10)
		for k, h := range a.Hits {
			require.False(t, seen[h.ID], "id %s came twice", h.ID)
			seen[h.ID] = true
			require.Len(t, h.ID, 20)
			require.Positive(t, h.Score)
			require.True(t, k == 0 || a.Hits[k-1].Score > h.Score, "scores must decrease")
		}
	}
}

// Invariant 3.
func TestTheLargestWindowHasDecreasingScoresAndUniqueIDs(t *testing.T) {
	d := open(t, stateWith(t, "logs", 64, cluster.ServiceTime{}), nil)
	for shard := 0; shard < 64; shard += 2 {
		r := request("one", 0, shard)
		r.Size = datanode.MaxResultWindow

		a, err := d.Search(t.Context(), "m1", r)
		require.NoError(t, err)

		hits, seen := a.Shards[0].Hits, map[string]bool{}
		require.Len(t, hits, int(min(a.Shards[0].Total, datanode.MaxResultWindow)))
		for k, h := range hits {
			seen[h.ID] = true
			require.True(t, h.Score > 0 && (k == 0 || hits[k-1].Score > h.Score))
		}
		require.Len(t, seen, len(hits))
	}
}

// Invariant 5.
func TestOnlyMissingShardsFail(t *testing.T) {
	d := open(t, stateWith(t, "logs", 4, cluster.ServiceTime{}), nil)
	r := request("one", 0, 0, 1, 4, -1)
	r.Shards = append(r.Shards, wire.ShardID{Index: "gone", Shard: 0})

	a, err := d.Search(t.Context(), "m1", r)
	require.NoError(t, err)

	kinds := []cluster.Kind{"", wire.ShardNotFound, wire.ShardNotFound, wire.ShardNotFound, cluster.IndexNotFound}
	for i, kind := range kinds {
		require.Equal(t, r.Shards[i], a.Shards[i].Shard)
		if kind == "" {
			require.Nil(t, a.Shards[i].Failure)
			continue
		}
		require.Equal(t, kind, a.Shards[i].Failure.Kind, "%v", r.Shards[i])
	}
	require.Equal(t, datanode.Stats{Completed: 1}, d.Stats())
}

func TestAWindowOfMoreThan10000HitsIsAnError(t *testing.T) {
	d := open(t, stateWith(t, "logs", 4, cluster.ServiceTime{}), nil)
	rows := []struct{ from, size int }{
		{1, 10000},
		{10001, 0},
		{0, 10001},
		{-1, 5},
		{5, -1},
		{math.MaxInt, math.MaxInt},
	}

	for _, row := range rows {
		r := request("one", 0, 0)
		r.From, r.Size = row.from, row.size

		a, err := d.Search(t.Context(), "m1", r)
		require.NoError(t, err)
		require.Equal(t, cluster.IllegalArgument, a.Shards[0].Failure.Kind, "%+v", row)
	}

	require.Zero(t, d.Stats().Completed)
}

// Invariant 1.
func TestAFullQueueRejectsOnlyTheRemainingShards(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		logs := stateWith(t, "logs", 20, cluster.ServiceTime{})
		counted := map[string]int{}
		var text strings.Builder
		d := open(t, logs, func(c *datanode.Config) {
			c.Workers, c.Queue = 2, 3
			c.Completed = func(group string) { counted[group]++ }
			c.Log = slog.New(slog.NewTextHandler(&text, &slog.HandlerOptions{Level: slog.LevelDebug}))
		})

		began := time.Now()
		a, err := d.Search(t.Context(), "m1", request("one", time.Second, 0, 2, 4, 6, 8, 10, 12))
		require.NoError(t, err)

		require.Equal(t, 3*time.Second, time.Since(began), "5 tasks on 2 workers")
		for i := range a.Shards {
			if i < 5 {
				require.Nil(t, a.Shards[i].Failure)
			} else {
				require.Equal(t, cluster.TooMany, a.Shards[i].Failure.Kind)
			}
		}
		require.Equal(t, datanode.Stats{Completed: 5, Rejected: 2}, d.Stats())
		require.Equal(t, map[string]int{"g": 7}, counted, "a rejected task has ended, too")
		require.Contains(t, text.String(), "rejected_tasks=2")
	})
}

// Invariant 2.
func TestACancelledRequestFreesItsWorkersAndQueueAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := open(t, stateWith(t, "logs", 20, cluster.ServiceTime{}), func(c *datanode.Config) { c.Workers, c.Queue = 2, 3 })

		ctx, cancel := context.WithCancel(t.Context())
		long := make(chan error, 1)
		go func() {
			_, err := d.Search(ctx, "m1", request("long", time.Hour, 0, 2, 4, 6, 8))
			long <- err
		}()
		synctest.Wait()
		require.Equal(t, datanode.Stats{Active: 2, Queued: 3}, d.Stats())

		began := time.Now()
		cancel()
		require.ErrorIs(t, <-long, context.Canceled)
		require.Equal(t, datanode.Stats{Cancelled: 5}, d.Stats())

		_, err := d.Search(t.Context(), "m1", request("next", time.Second, 0, 2))
		require.NoError(t, err)
		require.Equal(t, time.Second, time.Since(began), "the next search did not wait")
		require.Equal(t, datanode.Stats{Cancelled: 5, Completed: 2}, d.Stats())

		_, err = d.Search(ctx, "m1", request("late", 0, 0))
		require.ErrorIs(t, err, context.Canceled)
		require.Equal(t, datanode.Stats{Cancelled: 5, Completed: 2}, d.Stats(), "a request whose context has already ended is not counted")
	})
}

func TestAHeldAnswerOccupiesNoWorker(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var holds probe.Holds
		d := open(t, stateWith(t, "logs", 4, cluster.ServiceTime{}), func(c *datanode.Config) { c.Probe = probe.New("d1", &holds) })
		require.NoError(t, holds.Hold(probe.DataNodeAnswer, probe.Filter{Search: "one"}))

		ctx, cancel := context.WithCancel(t.Context())
		done := make(chan error, 1)
		go func() {
			_, err := d.Search(ctx, "m1", request("one", time.Second, 0))
			done <- err
		}()
		require.True(t, holds.Await(nil, probe.DataNodeAnswer, 1))
		require.Equal(t, datanode.Stats{Completed: 1}, d.Stats())

		_, err := d.Search(t.Context(), "m1", request("two", 0, 0))
		require.NoError(t, err, "another search is not held")

		cancel()
		holds.Release(probe.DataNodeAnswer)
		require.ErrorIs(t, <-done, context.Canceled, "the context has ended while the answer was held")
	})
}

// Invariant 4.
func TestServiceTimesDoNotDependOnTheOrderOfArrival(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		logs := stateWith(t, "logs", 4, cluster.ServiceTime{Distribution: cluster.Exponential, Mean: time.Second})
		took := func(d *datanode.DataNode, name string) time.Duration {
			began := time.Now()
			_, err := d.Search(t.Context(), "m1", request(name, -1, 0))
			require.NoError(t, err)
			return time.Since(began)
		}
		one, two := open(t, logs, nil), open(t, logs, nil)

		a1, b1 := took(one, "a"), took(one, "b")
		b2, a2 := took(two, "b"), took(two, "a")
		require.Equal(t, a1, a2)
		require.Equal(t, b1, b2)
		require.NotEqual(t, a1, b1)

		require.NotEqual(t, a1, took(one, "a"), "the second search with a name has another service time")
		require.NotEqual(t, a1, took(open(t, logs, func(c *datanode.Config) { c.Seed = 8 }), "a"), "another seed")
	})
}

// Invariant 4, for more than the 4,096 names that a node remembers (maxOccurrences).
func TestServiceTimesOfManyNamesDoNotDependOnTheOrderOfArrival(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const names = 5000
		logs := stateWith(t, "logs", 4, cluster.ServiceTime{Distribution: cluster.Exponential, Mean: time.Second})
		one, two := open(t, logs, nil), open(t, logs, nil)
		took := func(d *datanode.DataNode, i int) time.Duration {
			began := time.Now()
			_, err := d.Search(t.Context(), "m1", request(fmt.Sprint(i), -1, 0))
			require.NoError(t, err)
			return time.Since(began)
		}

		var forth, back [names]time.Duration
		for i := range names {
			forth[i] = took(one, i)
			back[names-1-i] = took(two, names-1-i)
		}

		require.Equal(t, forth, back)
		require.Equal(t, forth[0], took(one, 0), "the node must have forgotten the first name")
	})
}

// The tolerances are more than three standard errors, and the seed is fixed.
func TestServiceTimesFollowTheirDistribution(t *testing.T) {
	const draws = 10000
	second := float64(time.Second)
	tests := []struct {
		name               string
		service            cluster.ServiceTime
		mean, p50, p99, by float64 // by: relative tolerance of mean and p50; that of p99 is three times as large
	}{
		{"no service time", cluster.ServiceTime{}, 0, 0, 0, 0},
		{"constant", cluster.ServiceTime{Distribution: cluster.Constant, Mean: time.Second}, second, second, second, 0},
		{"exponential", cluster.ServiceTime{Distribution: cluster.Exponential, Mean: time.Second}, second, second * math.Ln2, second * math.Log(100), 0.04},
		{"lognormal", cluster.ServiceTime{Distribution: cluster.LogNormal, P50: time.Second, P99: 4 * time.Second}, second * math.Exp(math.Pow(math.Log(4)/2.3263478740408408, 2)/2), second, 4 * second, 0.04},
		{"uniform", cluster.ServiceTime{Distribution: cluster.Uniform, Min: time.Second, Max: 3 * time.Second}, 2 * second, 2 * second, 2.98 * second, 0.02},
		{"pareto", cluster.ServiceTime{Distribution: cluster.Pareto, Min: time.Second, Alpha: 3}, 1.5 * second, second * math.Cbrt(2), second * math.Cbrt(100), 0.04},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				d := open(t, stateWith(t, "logs", 1, test.service), nil)

				seen := make([]float64, draws)
				sum := 0.0
				for i := range seen {
					began := time.Now()
					_, err := d.Search(t.Context(), "m1", request("s", -1, 0))
					require.NoError(t, err)
					seen[i] = float64(time.Since(began))
					sum += seen[i]
				}

				slices.Sort(seen)
				near := func(what string, want, got, by float64) {
					require.InDelta(t, want, got, want*by, what)
				}
				near("mean", test.mean, sum/draws, test.by)
				near("p50", test.p50, seen[draws/2], test.by)
				near("p99", test.p99, seen[draws*99/100], 3*test.by)
			})
		})
	}
}

// The coordinator of a node shares its pool.
func TestMergingTakesAWorkerOrIsRefused(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		logs := stateWith(t, "logs", 20, cluster.ServiceTime{})
		d := open(t, logs, func(c *datanode.Config) { c.Workers, c.Queue = 1, 2 })
		ask := func(id string, service time.Duration) chan *wire.SearchAnswer {
			done := make(chan *wire.SearchAnswer, 1)
			go func() {
				a, err := d.Search(t.Context(), "m1", request(id, service, 0))
				require.NoError(t, err)
				done <- a
			}()
			synctest.Wait()
			return done
		}

		began := time.Now()
		require.NoError(t, d.Merge(t.Context(), 0), "at once while a worker is free")
		require.Zero(t, time.Since(began))

		first := ask("first", time.Second)
		second := ask("second", time.Second)
		merged := make(chan time.Duration, 1)
		go func() {
			require.NoError(t, d.Merge(t.Context(), 0))
			merged <- time.Since(began)
		}()
		synctest.Wait()

		err := d.Merge(t.Context(), 0)
		require.Equal(t, cluster.TooMany, cluster.KindOf(err))
		require.ErrorContains(t, err, "queue capacity = 2")

		// The worker that served the last shard merges before it takes the next task.
		require.Equal(t, 2, (<-first).Queue)
		require.Equal(t, cluster.TooMany, cluster.KindOf(d.Merge(t.Context(), 2)))
		<-second
		require.Equal(t, 2*time.Second, <-merged, "after both searches")
		require.Equal(t, datanode.Stats{Completed: 4, Rejected: 2}, d.Stats())
	})
}
