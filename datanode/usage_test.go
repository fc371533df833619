package datanode_test

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/task"
	"github.com/wlmsim/wlmsim/cluster/wire"
	"github.com/wlmsim/wlmsim/datanode"
)

// makeCostly replaces index logs by one whose shard searches use a processor and a tenth of the memory.
func (f *fixture) makeCostly() {
	f.apply(&cluster.DeleteIndex{Name: "logs"})
	f.apply(&cluster.CreateIndex{Name: "logs", Shards: 4, Replicas: 1, CPU: 1, Memory: 0.1})
}

func (f *fixture) groupsInUsage() (groups []string) {
	for _, u := range f.Usage() {
		groups = append(groups, u.Group)
	}
	return groups
}

func TestCPUUsageIsAnAverageThatIncludesTheTimeInTheQueue(t *testing.T) {
	inBubble(t, datanode.Config{Processors: 4, Workers: 1}, func(t *testing.T, f *fixture) {
		f.makeCostly()
		done := f.start(t.Context(), request("one", 4*time.Second, 0, 1))
		rows := []struct {
			name  string
			after time.Duration
			cpu   float64
		}{
			{"the first shard starts", 0, 0},
			{"the first shard runs", time.Second, 1.0 / 4},
			{"the second shard runs after its wait", 4 * time.Second, 1.0 / 5 / 4},
		}

		for _, row := range rows {
			time.Sleep(row.after)
			usage := f.Usage()
			require.Len(t, usage, 1, "the other shard waits or has ended")
			require.Equal(t, "g", usage[0].Group)
			require.Equal(t, 0.1, usage[0].Memory)
			require.InDelta(t, row.cpu, usage[0].CPU, 1e-9, row.name)
		}

		<-done
		require.Empty(t, f.Usage())
	})
}

func TestUsageListsCostlySearchesInOrderOfArrival(t *testing.T) {
	inBubble(t, datanode.Config{}, func(t *testing.T, f *fixture) {
		f.occupy(1)
		require.Empty(t, f.Usage(), "the index costs nothing")

		f.makeCostly()
		ctx, cancel := context.WithCancel(t.Context())
		start := func(search, group string) <-chan outcome {
			r := request(search, time.Hour, 0)
			r.Group = group
			return f.start(ctx, r)
		}

		start("z", "first")
		time.Sleep(time.Second)
		for _, group := range []string{"c", "b", "a"} {
			start("same", group)
		}
		require.Equal(t, []string{"first", "c", "b", "a"}, f.groupsInUsage())

		cancel()
		time.Sleep(time.Second)
		require.Empty(t, f.Usage())
	})
}

func TestCancellationOfOneTaskFreesItsWorkerAndSparesTheOtherShards(t *testing.T) {
	inBubble(t, datanode.Config{Workers: 1}, func(t *testing.T, f *fixture) {
		f.makeCostly()
		r := opening(wire.OpenScroll, 1, 0, 1)
		r.ServiceTime = 10 * time.Second
		done := f.start(t.Context(), r)
		time.Sleep(time.Second)
		first := f.Usage()[0]

		first.Cancel("too costly")
		first.Cancel("again")
		o := <-done

		require.Equal(t, []cluster.Kind{task.Cancelled, ""}, o.failures())
		require.Contains(t, o.Shards[0].Failure.Reason, "too costly")
		require.Equal(t, 11*time.Second, o.took)
		require.Equal(t, datanode.Stats{Completed: 1, Cancelled: 1}, f.Stats())
		require.Equal(t, []cluster.Kind{wire.ContextMissing, ""}, f.send(of(wire.Query, 1, 0, 1)).failures())

		done = f.start(t.Context(), request("alone", time.Hour, 0))
		f.Usage()[0].Cancel("too costly")
		require.Zero(t, (<-done).took, "the request ends with its last task")
	})
}

func TestContendedGroupIsRejectedBeforeItTakesAWorker(t *testing.T) {
	contended := func(_ *cluster.State, group string) error {
		if group == "g" {
			return cluster.Errorf(cluster.TooMany, "contended")
		}
		return nil
	}
	completed, rejected := map[string]int{}, map[string]int{}
	config := datanode.Config{
		Contended: contended,
		Completed: func(group string) { completed[group]++ },
		Rejected:  func(group string) { rejected[group]++ },
	}
	inBubble(t, config, func(t *testing.T, f *fixture) {
		for _, phase := range []wire.Phase{wire.Query, wire.DFS, wire.Fetch} {
			r := inPhase(phase, request("one", 0, 0, 1))
			before := f.Stats()

			require.Equal(t, []cluster.Kind{cluster.TooMany, cluster.TooMany}, f.send(r).failures())
			require.Equal(t, before, f.Stats())

			r.Group = "calm"
			require.Equal(t, []cluster.Kind{"", ""}, f.send(r).failures())
			require.Equal(t, before.Completed+2, f.Stats().Completed)
		}
		require.Equal(t, map[string]int{"calm": 6}, completed)
		require.Equal(t, map[string]int{"g": 6}, rejected)
	})
}
