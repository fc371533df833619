//go:build exact

//go:debug randseednop=0

package growth_test

import (
	"cmp"
	"io"
	"os"
	"runtime"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/internal/report"
	"github.com/wlmsim/wlmsim/sim/internal/world"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// maxLinearExcess is the highest result of [excessOf] that counts as linear. It leaves room for slices and
// maps, which grow in steps, and for the random number of arrivals.
const maxLinearExcess = 1.4

// measurements is how often an excess must be too high to count. A run always allocates about the same.
// But if a busy machine starves it, the deadlock watchdog dumps all stacks, which can double the total.
const measurements = 4

// run does with a file what wlmsim run does.
func run(tb testing.TB, text string) {
	f, err := scenario.Parse("growth.yaml", []byte(text))
	require.NoError(tb, err)
	r, err := world.Run(f, world.Options{})
	require.NoError(tb, err)
	require.Equal(tb, check.Passed, r.Verdict, "%v", r.Checks)
	require.NoError(tb, report.Write(io.Discard, "text", []*result.Result{r}, report.Options{}))
}

// excessOf returns the cost of one item at ten times a dimension's size, divided by the cost of one at
// its size. That is 1 for linear growth, and 10 for quadratic growth. The cost of a scenario with one
// item counts as start-up, and is subtracted. meter returns the total cost so far.
func excessOf(tb testing.TB, d dimension, meter func() float64) float64 {
	costAt := func(n int) float64 {
		text := d.scenario(n)
		before := meter()
		run(tb, text)
		return meter() - before
	}
	costAt(1) // The first run fills the caches of the process.
	startUp, small, large := costAt(1), costAt(d.size), costAt(10*d.size)
	excess := (large - startUp) / float64(10*d.size-1) / ((small - startUp) / float64(d.size-1))
	tb.Logf("%.1f at size 1, %.1f at %d, %.1f at %d: excess %.2f", startUp, small, d.size, large, 10*d.size, excess)
	return excess
}

func allocatedMegabytes() float64 {
	var stats runtime.MemStats
	runtime.ReadMemStats(&stats)
	return float64(stats.TotalAlloc) / 1e6
}

func TestAllocationsGrowLinearly(t *testing.T) {
	testenv.Slow(t)
	limits, err := os.ReadFile("../../../docs/reference/limits.md")
	require.NoError(t, err)
	for _, d := range dimensions() {
		t.Run(d.name, func(t *testing.T) {
			bound := cmp.Or(d.maxExcess, maxLinearExcess)
			excess := excessOf(t, d, allocatedMegabytes)
			for i := 1; i < measurements && excess >= bound; i++ {
				excess = excessOf(t, d, allocatedMegabytes)
			}
			require.Positive(t, excess, "the scenario does not grow")
			require.Less(t, excess, bound)
			if d.maxExcess > 0 {
				require.NotEmpty(t, d.reason)
				require.Contains(t, string(limits), d.reason)
			}
		})
	}
}

func BenchmarkGrowth(b *testing.B) {
	began := time.Now()
	milliseconds := func() float64 { return 1000 * time.Since(began).Seconds() }
	for _, d := range dimensions() {
		b.Run(d.name, func(b *testing.B) {
			sum := 0.0
			for b.Loop() {
				sum += excessOf(b, d, milliseconds)
			}
			b.ReportMetric(sum/float64(b.N), "excess")
		})
	}
}
