package datanode_test

import (
	"context"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/cluster/task"
	"github.com/wlmsim/wlmsim/cluster/wire"
	"github.com/wlmsim/wlmsim/datanode"
	"github.com/wlmsim/wlmsim/internal/goruntime/synctest"
)

func TestDefaultPoolIsThatOfOpenSearch(t *testing.T) {
	rows := []struct {
		processors, workers int
	}{
		{0, 25},
		{1, 2},
		{4, 7},
	}

	for _, row := range rows {
		t.Run(fmt.Sprint("processors=", row.processors), func(t *testing.T) {
			inBubble(t, datanode.Config{Processors: row.processors}, func(t *testing.T, f *fixture) {
				f.occupy(row.workers + datanode.DefaultQueue + 1)
				require.Equal(t, datanode.Stats{Active: row.workers, Queued: datanode.DefaultQueue, Rejected: 1}, f.Stats())
			})
		})
	}
}

func TestFetchAndDFSWaitForAWorkerButTakeNoTime(t *testing.T) {
	for _, phase := range []wire.Phase{wire.Fetch, wire.DFS} {
		inBubble(t, datanode.Config{Workers: 1, Queue: 2}, func(t *testing.T, f *fixture) {
			f.occupy(1)
			done := f.start(t.Context(), inPhase(phase, request("one", time.Hour, 0)))
			behind := f.start(t.Context(), inPhase(phase, request("two", time.Hour, 0, 1)))
			o := <-done
			require.Equal(t, time.Second, o.took)
			require.Equal(t, 1, o.Queue)
			require.Equal(t, []cluster.Kind{"", cluster.TooMany}, (<-behind).failures())

			f.occupy(1)
			ctx, cancel := context.WithCancel(t.Context())
			done = f.start(ctx, inPhase(phase, request("cancelled", 0, 0)))
			cancel()
			require.ErrorIs(t, (<-done).err, context.Canceled)
		})
	}
}

func TestCompletedIsCalledForEachShardThatASearchOrFetchNames(t *testing.T) {
	rows := []struct {
		name  string
		phase wire.Phase
		want  int
	}{
		{"query", wire.Query, 2},
		{"open scroll", wire.OpenScroll, 2},
		{"fetch", wire.Fetch, 2},
		{"DFS", wire.DFS, 2},
		{"open point", wire.OpenPoint, 0},
		{"advance", wire.Advance, 0},
		{"free", wire.Free, 0},
	}

	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			calls := 0
			inBubble(t, datanode.Config{Completed: func(string) { calls++ }}, func(t *testing.T, f *fixture) {
				f.send(opening(row.phase, uint64(row.phase), 0, 1))
				require.Equal(t, row.want, calls)
			})
		})
	}
}

func TestTasksHaveTheActionOfTheirPhase(t *testing.T) {
	tasks := task.New("d1-id")
	var listed []task.Info
	list := func(*cluster.State, string) error { // Each phase calls it while its tasks exist.
		listed = tasks.List(task.Filter{})
		return nil
	}
	inBubble(t, datanode.Config{Tasks: tasks, Contended: list}, func(t *testing.T, f *fixture) {
		rows := []struct {
			name    string
			request *wire.SearchRequest
			action  string
		}{
			{"query", request("one", 0, 0), "phase/query"},
			{"DFS", inPhase(wire.DFS, request("one", 0, 0)), "phase/dfs"},
			{"fetch", inPhase(wire.Fetch, request("one", 0, 0)), "phase/fetch/id"},
			{"open scroll", opening(wire.OpenScroll, 1, 0), "phase/query"},
			{"next page", of(wire.Query, 1, 0), "phase/query/scroll"},
			{"open point", opening(wire.OpenPoint, 2, 0), "open_context"},
		}

		for _, row := range rows {
			f.send(row.request)
			require.Len(t, listed, 1, row.name)
			require.Equal(t, "indices:data/read/search["+row.action+"]", listed[0].Action, row.name)
			require.Zero(t, listed[0].Parent, row.name)
		}

		r := request("one", 0, 0)
		r.Task = 7
		f.send(r)
		require.Equal(t, task.ID{Node: "m1", Number: 7}, listed[0].Parent, "a node that is not in the state has no ID")
	})
}

func TestProgressReportsWhetherASearchWithATimeoutIsInThePool(t *testing.T) {
	for _, phase := range []wire.Phase{wire.Query, wire.DFS} {
		inBubble(t, datanode.Config{Workers: 1}, func(t *testing.T, f *fixture) {
			working := func(from, search string, number uint64) bool {
				a, err := f.Search(t.Context(), from, &wire.SearchRequest{Phase: wire.Progress, Search: search, Task: number})
				require.NoError(t, err)
				return a.Working
			}
			f.occupy(1)
			r := inPhase(phase, request("one", time.Second, 0))
			r.Task, r.Timeout = 7, time.Minute

			require.False(t, working("m1", "one", 7))
			done := f.start(t.Context(), r)
			require.True(t, working("m1", "one", 7))
			require.False(t, working("m2", "one", 7), "another coordinator")
			require.False(t, working("m1", "one", 8), "another search with that name")
			require.False(t, working("m1", "occupant", 0), "a search without a timeout")

			<-done
			require.False(t, working("m1", "one", 7))
		})
	}
}

func TestDrainWaitsUntilACancelledSearchHasLeftTheQueue(t *testing.T) {
	inBubble(t, datanode.Config{Workers: 1}, func(t *testing.T, f *fixture) {
		drain := &wire.SearchRequest{Phase: wire.Drain, Search: "one", Timeout: time.Millisecond}
		progress := &wire.SearchRequest{Phase: wire.Progress, Search: "one"}
		ctx, cancel := context.WithCancel(t.Context())
		for range 2 {
			f.occupy(1)
			f.start(ctx, request("one", time.Hour, 0))
		}
		f.occupy(1)
		cancel()

		impatient, stop := context.WithTimeout(t.Context(), time.Millisecond)
		defer stop()
		first, second := f.start(t.Context(), drain), f.start(t.Context(), drain)
		o := <-f.start(impatient, drain)
		require.ErrorIs(t, o.err, context.DeadlineExceeded)
		require.Equal(t, time.Millisecond, o.took)
		require.True(t, f.send(progress).Working)

		require.Equal(t, 2*time.Second, (<-first).took, "it waits for the later of the two requests")
		require.Equal(t, 2*time.Second, (<-second).took)
		require.False(t, f.send(progress).Working)
		require.Zero(t, f.send(drain).took)
	})
}

func TestCancelledRequestDoesNotWaitInTheQueueOfAStoppedNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		stopped := make(chan struct{})
		f := &fixture{t: t, DataNode: open(t, stateWith(t, "logs", 1, cluster.ServiceTime{}), func(c *datanode.Config) {
			c.Workers, c.Stopped = 1, stopped
		})}
		running := f.start(t.Context(), request("running", time.Hour, 0, 0))
		ctx, cancel := context.WithCancel(t.Context())
		queued := f.start(ctx, request("queued", time.Hour, 0, 0))

		cancel()
		time.Sleep(time.Second)
		close(stopped)

		require.Equal(t, time.Second, (<-queued).took)
		require.Equal(t, datanode.Stats{Active: 1, Queued: 1, Cancelled: 2}, f.Stats())
		require.NoError(t, (<-running).err)
	})
}

func TestDeferQueuesATaskOnlyForAResponseOnTheSendingThread(t *testing.T) {
	inBubble(t, datanode.Config{Processors: 3, Workers: 1, Queue: 1}, func(t *testing.T, f *fixture) {
		var deferred []bool
		for range 6 {
			deferred = append(deferred, f.Defer(false, nil) != nil)
		}
		require.Equal(t, []bool{false, false, true, false, false, true}, deferred, "one in three responses of other nodes")
		require.Nil(t, f.Defer(true, nil))
		require.Nil(t, f.Defer(true, cluster.Errorf(cluster.IndexNotFound, "gone")))

		f.occupy(2)
		rejection, began := cluster.Errorf(cluster.TooMany, "full"), time.Now()
		first, second := f.Defer(true, rejection), f.Defer(true, rejection)
		require.Equal(t, 3, f.Stats().Queued, "they enter a full queue")
		require.Equal(t, []int{1, 0}, []int{<-first, <-second})
		require.Equal(t, 2*time.Second, time.Since(began))
	})
}

func TestRequestOfTheNodesOwnWorkerMeetsTheQueueThatItSaw(t *testing.T) {
	rows := []struct {
		behind int
		want   cluster.Kind
	}{
		{1, ""},
		{2, cluster.TooMany},
	}

	for _, row := range rows {
		t.Run(fmt.Sprint("behind=", row.behind), func(t *testing.T) {
			inBubble(t, datanode.Config{Queue: 2}, func(t *testing.T, f *fixture) {
				r := request("one", 0, 0)
				r.Behind = row.behind
				require.Equal(t, []cluster.Kind{row.want}, f.send(r).failures())
			})
		})
	}
}

func TestIndexSetsItsOwnResultWindow(t *testing.T) {
	inBubble(t, datanode.Config{}, func(t *testing.T, f *fixture) {
		f.apply(&cluster.DeleteIndex{Name: "logs"})
		f.apply(&cluster.CreateIndex{Name: "logs", Shards: 1, Settings: map[string]string{"max_result_window": "20"}})
		failure := func(r *wire.SearchRequest, from, size int) *cluster.Error {
			r.From, r.Size = from, size
			return f.send(r).Shards[0].Failure
		}

		for _, from := range []int{0, 15, 20} {
			require.Nil(t, failure(request("one", 0, 0), from, 20-from))
			tooLarge := failure(request("one", 0, 0), from, 21-from)
			require.Regexp(t, `^Result window is too large.* \[20\] but was \[21\]`, tooLarge)
		}

		require.Regexp(t, `^Batch size is too large.* \[20\] but was \[21\]`, failure(opening(wire.OpenScroll, 1, 0), 0, 21))
	})
}

func TestSearchWithoutRejectionsLogsNothing(t *testing.T) {
	var text strings.Builder
	log := slog.New(slog.NewTextHandler(&text, &slog.HandlerOptions{Level: slog.LevelDebug}))
	inBubble(t, datanode.Config{Log: log}, func(t *testing.T, f *fixture) {
		f.send(request("one", 0, 0))
		require.Empty(t, text.String())
	})
}

func TestStepsOfAScrollNameItsContextAndKeepAlive(t *testing.T) {
	var steps []string
	observer := probe.Observer(func(e probe.Event) {
		steps = append(steps, fmt.Sprintf("%s %q %q %v", e.Step, e.Detail, e.Values.Context, e.Values.KeepAlive))
	})
	inBubble(t, datanode.Config{Probe: probe.New("d1", observer)}, func(t *testing.T, f *fixture) {
		response := string(probe.DataNodeAnswer) + ` "" "" 0s`
		used, released := string(probe.ContextUsed)+` "1" "1" 0s`, string(probe.ContextReleased)+` "1" "1" 0s`
		advance := of(wire.Advance, 1, 0)
		advance.Returned = []int{1}
		rows := []struct {
			name    string
			request *wire.SearchRequest
			want    []string
		}{
			{"plain search", request("plain", 0, 0), []string{response}},
			{"advance before the context exists", advance, nil},
			{"open scroll", opening(wire.OpenScroll, 1, 0), []string{string(probe.ContextUsed) + ` "1 1m0s" "1" 1m0s`, response, released}},
			{"next page", of(wire.Query, 1, 0), []string{used, response, released}},
			{"advance", advance, []string{used, released}},
		}

		for _, row := range rows {
			steps = nil
			f.send(row.request)
			require.Equal(t, row.want, steps, row.name)
		}
	})
}

func TestSearchThatIsHeldAtItsResponseCanBeCancelled(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var holds probe.Holds
		defer holds.Close()
		f := &fixture{t: t, DataNode: open(t, stateWith(t, "logs", 1, cluster.ServiceTime{}), func(c *datanode.Config) {
			c.Probe = probe.New("d1", &holds)
		})}
		require.NoError(t, holds.Hold(probe.DataNodeAnswer, probe.Filter{}))

		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		o := <-f.start(ctx, request("one", 0, 0))

		require.EqualError(t, o.err, "search one on data node d1: context deadline exceeded")
	})
}
