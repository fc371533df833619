package fastmodel_test

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/internal/sizing/fastmodel"
	"github.com/wlmsim/wlmsim/sim/internal/world"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// loadMetrics holds a load's means over several seeds. Outcomes are fractions of the searches
// sent, and latencies are in milliseconds.
type loadMetrics struct{ Served, Refused, GaveUp, Failed, P50, P95 float64 }

// meanMetrics runs the seeds from 1 to seeds, and returns the means by load name.
func meanMetrics(t *testing.T, seeds uint64, run func(seed uint64) (*result.Result, error)) map[string]loadMetrics {
	sum := map[string]loadMetrics{}
	for seed := range seeds {
		r, err := run(seed + 1)
		require.NoError(t, err)
		for name, s := range r.Loads {
			f, rate := sum[name], func(n int) float64 { return float64(n) / float64(s.Sent) / float64(seeds) }
			f.Served += rate(s.Served)
			f.Refused += rate(s.Refused)
			f.GaveUp += rate(s.GaveUp)
			f.Failed += rate(s.Failed)
			f.P50 += s.Latency.P50 / float64(seeds)
			f.P95 += s.Latency.P95 / float64(seeds)
			sum[name] = f
		}
	}
	return sum
}

func fullSimulation(f *scenario.File) func(uint64) (*result.Result, error) {
	return func(seed uint64) (*result.Result, error) { return world.Run(f, world.Options{Seed: &seed, Bare: true}) }
}

func fastModel(f *scenario.File) func(uint64) (*result.Result, error) {
	return func(seed uint64) (*result.Result, error) { return fastmodel.Run(f, seed) }
}

// requireNear requires the outcome rates to agree within the given percentage points, and the
// latencies within relativeError.
func requireNear(t *testing.T, want, got loadMetrics, points, relativeError float64) {
	t.Helper()
	t.Logf("want %.4v\ngot  %.4v", want, got)
	for _, s := range [][2]float64{{want.Served, got.Served}, {want.Refused, got.Refused}, {want.GaveUp, got.GaveUp}, {want.Failed, got.Failed}} {
		require.InDelta(t, 100*s[0], 100*s[1], points)
	}
	require.InEpsilon(t, want.P50, got.P50, relativeError)
	require.InEpsilon(t, want.P95, got.P95, relativeError)
}

// With constant network latency, the model and a full simulation of the same seed have the same
// arrivals, service times and queues.
func TestModelMatchesFullSimulationWithConstantLatency(t *testing.T) {
	f, err := scenario.Read("testdata/a-full-cluster.yaml", "load.all.for=5s")
	require.NoError(t, err)
	requireNear(t, meanMetrics(t, 1, fullSimulation(f))["all"], meanMetrics(t, 1, fastModel(f))["all"], 0.2, 0.01)
}

// With one processor every response defers the next request, and a busy coordinator holds all of
// them back. A search that is cancelled then has no request in flight.
func TestCancelledSearchWithOnlyDeferredSendsReleasesItsPermit(t *testing.T) {
	f, err := scenario.Parse("deferred.yaml", []byte(`
cluster: {managers: 1, data: 2, workers: 1, processors: 1, latency: 50ms, indices: {logs: {shards: 24}, slow: {shards: 2}}}
groups: {g: {node_limit: 1}}
load:
  busy: {index: slow, via: d1, size: 0, burst: 1, from: 2020ms, takes: 2s}
  impatient: {group: g, index: logs, via: d1, size: 0, every: 4s, from: 2s, for: 5s, takes: 1ms, cancel_after: 900ms}
`))
	require.NoError(t, err)
	require.Equal(t, 0.5, meanMetrics(t, 1, fullSimulation(f))["impatient"].Served, "full simulation")
	require.Equal(t, 0.5, meanMetrics(t, 1, fastModel(f))["impatient"].Served, "fast model")
}

// Options.Down must agree with a full simulation in which the node has crashed and clients use the other nodes.
func TestModelMatchesFullSimulationWithNodeDown(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	const file = `
cluster: {managers: 1, data: 3, workers: 4, indices: {logs: {shards: 3, replicas: %d, takes: {mean: 40ms}}}}
groups: {g: {node_limit: 3}}
load: {l: {group: g, via: %s, rate: 50/s, from: 20s, for: 30s}}
steps: [{at: 0s, crash: d1}]
`
	for replicas := range 2 {
		crashed, err := scenario.Parse("crashed.yaml", fmt.Appendf(nil, file, replicas, "[d2, d3]"))
		require.NoError(t, err)
		f, err := scenario.Parse("all.yaml", fmt.Appendf(nil, file, replicas, "[d1, d2, d3]"))
		require.NoError(t, err)
		down := meanMetrics(t, 2, func(seed uint64) (*result.Result, error) {
			return fastmodel.RunContext(t.Context(), f, seed, fastmodel.Options{Down: "d1"})
		})["l"]
		requireNear(t, meanMetrics(t, 2, fullSimulation(crashed))["l"], down, 4, 0.15) // With so few seeds, full runs themselves vary by a percentage point.
		require.Greater(t, down.Refused, 2*meanMetrics(t, 2, fastModel(f))["l"].Refused)
	}
}

// A real OpenSearch 3.9.0 was measured once for 40 s at each rate. It had three nodes, each with 4
// search threads and a queue of 20, and three shards that take 50 ms. Single runs differ by more
// than 5%, so each measurement need only lie within or near the range of ten runs of the model.
func TestModelRangeCoversRealOpenSearchMeasurements(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	for _, measured := range []struct{ rate, p50, p90, rejected float64 }{
		{30, 83, 173, 0}, {60, 131, 273, 0.3}, {70, 190, 349, 0.8}, {80, 308, 468, 5.6}, {90, 360, 506, 14.5}, {120, 413, 537, 34},
	} {
		t.Run(fmt.Sprintf("%v a second", measured.rate), func(t *testing.T) {
			t.Parallel()
			f, err := scenario.Read("testdata/a-full-cluster.yaml", fmt.Sprintf("load.all.rate=%v/s", measured.rate), "load.all.for=40s")
			require.NoError(t, err)
			var p50, p90, rejected []float64
			for seed := range uint64(10) {
				r, err := fastmodel.Run(f, seed)
				require.NoError(t, err)
				all := r.Loads["all"]
				p50, p90 = append(p50, all.Latency.P50), append(p90, all.Latency.P90)
				rejected = append(rejected, 100*float64(all.Failed)/float64(all.Sent))
			}
			requireInRange := func(measured float64, runs []float64, relativeError, points float64) {
				require.GreaterOrEqual(t, measured, slices.Min(runs)*(1-relativeError)-points)
				require.LessOrEqual(t, measured, slices.Max(runs)*(1+relativeError)+points)
			}
			requireInRange(measured.p50, p50, 0.05, 0)
			requireInRange(measured.p90, p90, 0.05, 0)
			requireInRange(measured.rejected, rejected, 0, 2)
		})
	}
}

// If the limit is the only bottleneck, the rate of throttled searches follows the Erlang B formula.
func TestThrottledRateFollowsErlangB(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	const limit, offered = 10, 8.0
	want := 1.0
	for i := 1.0; i <= limit; i++ {
		want = offered * want / (i + offered*want)
	}
	for _, takes := range []string{"100ms", "{mean: 100ms}"} {
		f, err := scenario.Parse("erlang.yaml", fmt.Appendf(nil, `
cluster: {managers: 1, data: 1, latency: 1us}
groups: {g: {node_limit: %d}}
load: {l: {group: g, via: d1, rate: %v/s, for: 5m, takes: %s}}
`, limit, offered/(100*time.Millisecond).Seconds(), takes))
		require.NoError(t, err)
		require.InDelta(t, want, meanMetrics(t, 2, fastModel(f))["l"].Refused, 0.01, takes)
	}
}

func TestCanceledContextEndsARun(t *testing.T) {
	f, err := scenario.Parse("a.yaml", []byte("load: {a: {rate: 100/s, for: 1m}}"))
	require.NoError(t, err)
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	_, err = fastmodel.RunContext(ctx, f, 1, fastmodel.Options{})
	require.ErrorIs(t, err, context.Canceled)
}

// The searches never overlap, so utilization is the sum of their times on a worker, divided by the
// number of workers and by the length of the run. A cancelled search counts until it is cancelled.
func TestUtilizationIncludesCancelledSearches(t *testing.T) {
	for _, workers := range []int{1, 8} { // With eight, the model starts a task before its request arrives.
		f, err := scenario.Parse("impatient.yaml", fmt.Appendf(nil, `
cluster: {managers: 1, coordinators: 1, data: 1, workers: %d, latency: 50ms, indices: {logs: {shards: 1}}}
load:
  impatient: {index: logs, via: c1, every: 1s, for: 10s, takes: 5s, cancel_after: 600ms}
  patient: {index: logs, via: c1, burst: 1, from: 18s, takes: 2s}
`, workers))
		require.NoError(t, err)
		r, err := fastmodel.Run(f, 1)
		require.NoError(t, err)
		require.Equal(t, 10, r.Loads["impatient"].GaveUp)
		require.InEpsilon(t, (10*0.6+2)/20.1/float64(workers), r.Busy, 0.02, "%d workers", workers)
	}
}
