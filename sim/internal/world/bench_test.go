package world_test

import (
	"fmt"
	"runtime"
	"runtime/debug"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/internal/world"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// measured runs a file several times on one processor, like the commands. It returns
// the total wall time in seconds and the last result.
func measured(b *testing.B, text string) (wall float64, last *result.Result) {
	b.Helper()
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	defer debug.SetGCPercent(debug.SetGCPercent(400))
	f, err := scenario.Parse("bench.yaml", []byte(text))
	require.NoError(b, err)
	for b.Loop() {
		last, err = world.Run(f, world.Options{Bare: true})
		require.NoError(b, err)
		wall += last.WallSeconds
	}
	b.ReportMetric(0, "ns/op")
	return wall, last
}

// BenchmarkThrottled counts rejected requests per second of wall time.
func BenchmarkThrottled(b *testing.B) {
	wall, r := measured(b, `
cluster: {managers: 1, data: 1}
groups: {g: {node_limit: 1}}
load:
  full: {user: u, group: g, via: m1, burst: 1, takes: 60s}
  l: {user: u, group: g, via: m1, rate: 100000/s, from: 1s, for: 20s}
`)
	require.Greater(b, r.Loads["l"].Refused, 1_900_000)
	b.ReportMetric(float64(r.Loads["l"].Refused)*float64(b.N)/wall, "throttled/s")
}

// BenchmarkSearches counts searches of 6 shards on 4 data nodes per second of wall
// time.
func BenchmarkSearches(b *testing.B) {
	wall, r := measured(b, `
cluster: {managers: 3, data: 4, workers: 10000, indices: {logs: {shards: 6, takes: 20ms}}}
load: {l: {user: u, rate: 20000/s, for: 2s}}
`)
	require.Greater(b, r.Loads["l"].Served, 39_000)
	b.ReportMetric(float64(r.Loads["l"].Served)*float64(b.N)/wall, "searches/s")
}

// BenchmarkIdle measures how much faster than the wall clock an idle cluster runs.
func BenchmarkIdle(b *testing.B) {
	for name, cluster := range map[string]string{
		"3managers": "{managers: 3, data: 1}",
		"3and10":    "{managers: 3, data: 10}",
		"3and97":    "{managers: 3, data: 97}",
	} {
		b.Run(name, func(b *testing.B) {
			wall, r := measured(b, "cluster: "+cluster+"\nsteps: [{at: 10m, expect: true}]\n")
			require.GreaterOrEqual(b, r.SimulatedSeconds, 600.0)
			b.ReportMetric(r.SimulatedSeconds*float64(b.N)/wall, "times")
		})
	}
}

// BenchmarkBusy measures how much faster than the wall clock a cluster of 3 managers
// and 10 data nodes runs with 100 searches a second.
func BenchmarkBusy(b *testing.B) {
	wall, r := measured(b, `
cluster: {managers: 3, data: 10}
load: {l: {user: u, rate: 100/s, for: 1m}}
`)
	b.ReportMetric(r.SimulatedSeconds*float64(b.N)/wall, "times")
}

// BenchmarkShards counts searches and shards per second of wall time, by shards per
// search.
func BenchmarkShards(b *testing.B) {
	for _, shards := range []int{1, 4, 16, 64} {
		b.Run(fmt.Sprint(shards), func(b *testing.B) {
			wall, r := measured(b, fmt.Sprintf(`
cluster: {managers: 3, data: 4, workers: 10000, indices: {logs: {shards: %d, takes: 20ms}}}
load: {l: {user: u, rate: 4000/s, for: 2s}}
`, shards))
			done := float64(r.Loads["l"].Served)
			require.Greater(b, done, 7_000.0)
			b.ReportMetric(done*float64(b.N)/wall, "searches/s")
			b.ReportMetric(done*float64(b.N*shards)/wall, "shards/s")
		})
	}
}

// BenchmarkMemory measures the heap of a cluster after a minute with a few searches.
func BenchmarkMemory(b *testing.B) {
	for _, data := range []int{1, 10, 97} {
		b.Run(fmt.Sprintf("3and%d", data), func(b *testing.B) {
			f, err := scenario.Parse("bench.yaml", fmt.Appendf(nil, `
cluster: {data: %d}
load: {l: {user: u, every: 100ms, for: 1m}}
`, data))
			require.NoError(b, err)
			var m runtime.MemStats
			for b.Loop() {
				_, err := world.Drive(f, world.Options{Bare: true}, func(c *world.Cluster) {
					time.Sleep(time.Minute - c.Now())
					runtime.GC()
					runtime.ReadMemStats(&m)
				})
				require.NoError(b, err)
			}
			b.ReportMetric(0, "ns/op")
			b.ReportMetric(float64(m.HeapAlloc)/(1<<20), "heap-MiB")
			b.ReportMetric(float64(m.Sys)/(1<<20), "process-MiB")
		})
	}
}
