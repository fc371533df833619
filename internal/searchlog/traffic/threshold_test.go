package traffic_test

import (
	"fmt"
	"io"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/searchlog"
	"github.com/wlmsim/wlmsim/internal/searchlog/traffic"
	"github.com/wlmsim/wlmsim/internal/testenv"
)

// generatedDurations returns the durations of 200 to 2,000 searches, in milliseconds. They are log-normal, or a
// mixture of a fast and a slow kind. In a fifth of the workloads, every search also has a fixed cost.
func generatedDurations(random *rand.Rand) (all []int, hasFixedCost bool) {
	median, sigma := 5*math.Pow(160, random.Float64()), 0.3+0.9*random.Float64()
	slowShare, fixedCost := []float64{0, 0.2}[random.IntN(2)], 0.0
	if hasFixedCost = random.IntN(5) == 0; hasFixedCost {
		fixedCost = median * 2 * random.Float64()
	}
	for range 200 + random.IntN(1800) {
		took := median * math.Exp(sigma*random.NormFloat64())
		if random.Float64() < slowShare {
			took *= 10
		}
		all = append(all, int(fixedCost+took))
	}
	return all, hasFixedCost
}

// seemsToHaveThreshold reads a slow log with these durations.
func seemsToHaveThreshold(t *testing.T, durations []int) bool {
	var log strings.Builder
	for i, took := range durations {
		end := time.UnixMilli(1_773_738_000_000 + 37*int64(i)).UTC().Format("2006-01-02T15:04:05,000")
		fmt.Fprintf(&log, "[%s][WARN][c.s.r.slowlog] [n1] took[%dms], took_millis[%[2]d], indices[logs], source[{}], id[]\n", end, took)
	}
	open := func() (io.ReadCloser, error) { return io.NopCloser(strings.NewReader(log.String())), nil }
	read, err := traffic.Read([]traffic.Source{{Path: "slow.log", Open: open}}, searchlog.Options{})
	require.NoError(t, err)
	return read.Defects.Threshold > 0
}

// With WLMSIM_SOAK=1 and -v, this prints the error rates in docs/reference/imports.md.
func TestMostThresholdsAreFoundAndFewInvented(t *testing.T) {
	testenv.Slow(t)
	random := rand.New(rand.NewPCG(testenv.Seed(t), 0))
	workloads := testenv.Iterations(150, 1000)
	var partial, missed, invented, inventedByFixedCost int
	for range workloads {
		all, hasFixedCost := generatedDurations(random)
		if seemsToHaveThreshold(t, all) {
			invented++
			if hasFixedCost {
				inventedByFixedCost++
			}
		}

		// Choose a threshold that hides at least a tenth of the searches, and leaves at least 20.
		thresholds := []int{10, 20, 50, 100, 200, 250, 500, 1000, 2000}
		for _, i := range random.Perm(len(thresholds)) {
			logged := slices.DeleteFunc(slices.Clone(all), func(took int) bool { return took < thresholds[i] })
			if len(logged) >= 20 && 10*len(logged) <= 9*len(all) {
				partial++
				if !seemsToHaveThreshold(t, logged) {
					missed++
				}
				break
			}
		}
	}
	t.Logf("missed the threshold of %d of %d partial logs, and invented one for %d of %d complete logs, of which %d had a fixed cost",
		missed, partial, invented, workloads, inventedByFixedCost)
	require.Less(t, missed, partial/4)
	require.Less(t, invented, workloads/4)
}

func TestFewSearchesShowAThresholdOnlyIfAllAreSlow(t *testing.T) {
	require.True(t, seemsToHaveThreshold(t, []int{5210, 9800, 5040, 6100, 14_000, 7300}))
	require.False(t, seemsToHaveThreshold(t, []int{521, 980, 504, 610, 1400, 730}))
}

func TestSearchesOfOneDurationShowNoThreshold(t *testing.T) {
	require.False(t, seemsToHaveThreshold(t, slices.Repeat([]int{100}, 50)))
}
