package load_test

import (
	"math"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// The arrivals in each second are within five standard deviations of the integral of the rate.
func TestRampFollowsItsStages(t *testing.T) {
	for spec, means := range map[string][]float64{
		"ramp: [{to: 4000/s, for: 4s}]":                                         {500, 1500, 2500, 3500},
		"rate: 2000/s, ramp: [{to: 0/s, for: 2s}, {to: 0/m, for: 1s}], for: 4s": {1500, 500, 0, 0},
		"ramp: [{to: 0/s, for: 1s}, {to: 60000/m, for: 0s}], for: 3s":           {0, 1000, 1000},
		"ramp: [{to: 8000/s, for: 8s}], for: 2s":                                {500, 1500},
		"rate: 1000/s, ramp: [{to: 1000/s, for: 1s}, {to: 3000/s, for: 1s}]":    {1000, 2000},
	} {
		counts, last := make([]float64, len(means)), time.Duration(0)
		for _, s := range all(plan(t, spec, 1)) {
			require.GreaterOrEqual(t, s.At, last, spec)
			require.Less(t, s.At, time.Duration(len(means))*time.Second, spec)
			counts[s.At/time.Second]++
			last = s.At
		}
		for second, mean := range means {
			require.InDelta(t, mean, counts[second], 5*math.Sqrt(mean), "%s: second %d", spec, second)
		}
	}
}

func TestFlatRampIsARate(t *testing.T) {
	flat, plain := all(plan(t, "users: 9, burst: 3, rate: 50/s, ramp: [{to: 50/s, for: 2s}]", 7)), all(plan(t, "users: 9, burst: 3, rate: 50/s, for: 2s", 7))
	require.Len(t, flat, len(plain))
	for i := range plain {
		require.Equal(t, plain[i].User, flat[i].User)
		require.InDelta(t, plain[i].At, flat[i].At, float64(time.Microsecond))
	}
}
