package datanode_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster/wire"
	"github.com/wlmsim/wlmsim/datanode"
)

func TestDelaysAddUpUntilEachEnds(t *testing.T) {
	slowdown := &datanode.Slowdown{}
	inBubble(t, datanode.Config{Slowdown: slowdown}, func(t *testing.T, f *fixture) {
		took := func() time.Duration { return f.send(request("one", time.Second, 0)).took }
		require.Equal(t, time.Second, took())

		endShort, endLong := slowdown.Add(2*time.Second, 2*time.Second), slowdown.Add(4*time.Second, 4*time.Second)
		require.Equal(t, 7*time.Second, took())

		require.True(t, endShort())
		require.Equal(t, 5*time.Second, took())

		require.True(t, endLong())
		require.Equal(t, time.Second, took())
	})
}

func TestDelayAppliesWhenASearchGetsItsWorker(t *testing.T) {
	slowdown := &datanode.Slowdown{}
	inBubble(t, datanode.Config{Workers: 1, Slowdown: slowdown}, func(t *testing.T, f *fixture) {
		done := f.start(t.Context(), request("three", 2*time.Second, 0, 1, 2))

		end := slowdown.Add(time.Minute, time.Minute)
		time.Sleep(3 * time.Second)
		end()

		require.Equal(t, time.Minute+6*time.Second, (<-done).took, "only the second shard started under the delay")
	})
}

func TestDelaySparesFetchesAndMerges(t *testing.T) {
	slowdown := &datanode.Slowdown{}
	inBubble(t, datanode.Config{Slowdown: slowdown}, func(t *testing.T, f *fixture) {
		end, began := slowdown.Add(time.Second, time.Second), time.Now()

		f.send(inPhase(wire.Fetch, request("one", 0, 0)))
		require.NoError(t, f.Merge(t.Context(), 0))

		require.Zero(t, time.Since(began))
		require.False(t, end())
	})
}

func TestDelayIsUniformBetweenItsBounds(t *testing.T) {
	slowdown := &datanode.Slowdown{}
	inBubble(t, datanode.Config{Slowdown: slowdown}, func(t *testing.T, f *fixture) {
		slowdown.Add(time.Second, 3*time.Second)

		var seconds []float64
		for i := range 1000 {
			seconds = append(seconds, f.send(request(fmt.Sprint(i), 0, 0)).took.Seconds())
		}

		slices.Sort(seconds)
		require.InDeltaSlice(t, []float64{1, 2, 3}, []float64{seconds[0], seconds[500], seconds[999]}, 0.15)
	})
}

func TestTimeoutLimitsTheWorkOnEachShardWithItsDelay(t *testing.T) {
	rows := []struct {
		service  time.Duration
		timedOut bool
	}{
		{time.Second, false},
		{time.Second + 1, true},
	}

	for _, row := range rows {
		t.Run(row.service.String(), func(t *testing.T) {
			slowdown := &datanode.Slowdown{}
			inBubble(t, datanode.Config{Workers: 1, Slowdown: slowdown}, func(t *testing.T, f *fixture) {
				slowdown.Add(time.Second, time.Second)
				r := request("one", row.service, 0, 1)
				r.Timeout = 2 * time.Second

				o := f.send(r)

				require.Equal(t, 2*r.Timeout, o.took, "the time in the queue does not count")
				require.Equal(t, []bool{row.timedOut, row.timedOut}, []bool{o.Shards[0].TimedOut, o.Shards[1].TimedOut})
			})
		})
	}
}
