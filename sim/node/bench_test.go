package node_test

import (
	"context"
	"runtime"
	"runtime/debug"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/goruntime/bubble"
	"github.com/wlmsim/wlmsim/sim/netsim"
)

// BenchmarkIdleManagers measures how many times faster than real time three idle managers simulate an
// hour, including their start and shutdown.
func BenchmarkIdleManagers(b *testing.B) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1)) // The wlmsim command also simulates on one thread.
	defer debug.SetGCPercent(debug.SetGCPercent(400))
	for b.Loop() {
		require.NoError(b, bubble.Run(func() {
			runCluster(bubbleBenchmark{b}, netsim.Config{Seed: 1}, "m1 m2 m3", nil, func(*testCluster) { time.Sleep(time.Hour) })
		}))
	}
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(time.Hour.Seconds()*float64(b.N)/b.Elapsed().Seconds(), "times")
}

// bubbleBenchmark adapts a benchmark for use in a bubble. It replaces the benchmark's context, which
// was created outside the bubble.
type bubbleBenchmark struct{ testing.TB }

func (bubbleBenchmark) Context() context.Context { return context.Background() }
