package traffic_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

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
	return read(t, log.String()).Defects.Threshold > 0
}

// warnsOfThreshold reads a proxy's log with these durations.
func warnsOfThreshold(t *testing.T, durations []int) bool {
	var log strings.Builder
	log.WriteString("start_time,path,duration_ms\n")
	for i, took := range durations {
		fmt.Fprintf(&log, "%d,/logs/_search,%d\n", 1_773_738_000_000+37*i, took)
	}
	found := read(t, log.String())
	require.Zero(t, found.Defects.Threshold)
	return found.PossibleThreshold != "" && slices.Contains(found.Warnings, found.PossibleThreshold)
}

// With WLMSIM_SOAK=1 and -v, this prints the error rates in docs/reference/logs.md.
func TestMostThresholdsAreFoundAndFewInvented(t *testing.T) {
	testenv.Slow(t)
	random := rand.New(rand.NewPCG(testenv.Seed(t), 0))
	workloads := testenv.Iterations(150, 1000)
	var partial, missed, invented, inventedByFixedCost, notWarned, falseWarnings int
	for range workloads {
		all, hasFixedCost := generatedDurations(random)
		if seemsToHaveThreshold(t, all) {
			invented++
			if hasFixedCost {
				inventedByFixedCost++
			}
		}
		if warnsOfThreshold(t, all) {
			falseWarnings++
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
				if !warnsOfThreshold(t, logged) {
					notWarned++
				}
				break
			}
		}
	}
	t.Logf("missed the threshold of %d of %d partial logs, and invented one for %d of %d complete logs, of which %d had a fixed cost",
		missed, partial, invented, workloads, inventedByFixedCost)
	t.Logf("in a proxy's format, %d of the partial logs got no warning, and %d of the complete logs got one", notWarned, falseWarnings)
	require.Less(t, notWarned, partial*2/3)
	require.Less(t, falseWarnings, workloads/15)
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

// evenDurations returns n durations in milliseconds, one every step from the shortest on.
func evenDurations(n, shortest, step int) (all []int) {
	for i := range n {
		all = append(all, shortest+i*step)
	}
	return all
}

func TestFastestSearchOf17MillisecondsShowsNoThreshold(t *testing.T) {
	for step := 1; step <= 8; step++ {
		require.False(t, seemsToHaveThreshold(t, evenDurations(100, 17, step)), "step %d", step)
		require.True(t, seemsToHaveThreshold(t, evenDurations(100, 21, step)), "step %d", step)
	}
}

func TestOnlyAUsualThresholdGetsAWarningOutsideSlowLogs(t *testing.T) {
	tail := evenDurations(10, 400, 100)
	require.True(t, warnsOfThreshold(t, slices.Concat(evenDurations(100, 101, 2), tail)))
	require.False(t, warnsOfThreshold(t, slices.Concat(evenDurations(100, 71, 2), tail)))
	require.False(t, warnsOfThreshold(t, evenDurations(100, 101, 2)))
	require.False(t, warnsOfThreshold(t, slices.Concat(slices.Repeat([]int{100}, 8), tail, tail)))
}
