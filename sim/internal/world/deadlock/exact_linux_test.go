//go:build exact

package deadlock_test

import (
	"context"
	"runtime/metrics"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/internal/world"
	"github.com/wlmsim/wlmsim/sim/node"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// worldStops returns how often the process was stopped for something other than a collection, such as a dump.
func worldStops() (n uint64) {
	sample := []metrics.Sample{{Name: "/sched/pauses/total/other:seconds"}}
	metrics.Read(sample)
	for _, count := range sample[0].Value.Float64Histogram().Counts {
		n += count
	}
	return n
}

// The limiter sleeps in the kernel, which keeps the processor and allocates nothing. The watch therefore dumps
// the stacks between two searches.
func TestDumpsDoNotChangeAnExactRun(t *testing.T) {
	testenv.Slow(t)
	f, err := scenario.Parse("x.yaml", []byte("cluster: {managers: 1, data: 2}\ngroups: {g: {node_limit: 100}}\nload: {a: {group: g, rate: 50/s, for: 1s}}"))
	require.NoError(t, err)
	runWith := func(sleeps int) (hash string, stopsMeanwhile uint64) {
		var stops []uint64
		limiter := blockingLimiter(func(context.Context) {
			if len(stops) < sleeps {
				stops = append(stops, worldStops())
				_ = syscall.Nanosleep(new(syscall.NsecToTimespec(int64(110*time.Millisecond))), nil) // It may end early.
				stopsMeanwhile = worldStops() - stops[0]
			}
		})
		r, err := world.Run(f, world.Options{Plugin: func(context.Context, string) node.Plugin { return node.Plugin{Limiter: limiter} }})
		require.NoError(t, err)
		return r.TraceHash, stopsMeanwhile
	}

	want, _ := runWith(0)
	got, dumps := runWith(25)
	require.Positive(t, dumps)
	require.NotEmpty(t, want)
	require.Equal(t, want, got)
}
