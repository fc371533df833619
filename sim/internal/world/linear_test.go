package world_test

import (
	"fmt"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/internal/world"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// runSteps parses and runs a file whose steps alternate between a search, which comes after the
// previous one, and expectations about it.
func runSteps(tb testing.TB, steps int) {
	text := []byte("cluster: {managers: 1, data: 1}\nsteps:\n  - {at: 0s, search: s-0}\n")
	for i := 1; i <= steps/2; i++ {
		text = fmt.Appendf(text, "  - {after: s-%d, search: s-%d, expect: 200}\n", i-1, i)
		text = fmt.Appendf(text, "  - {after: s-%d, expect: s-%[1]d.status == 200 and outcomes.m1.completed > %[1]d}\n", i)
	}
	f, err := scenario.Parse("steps.yaml", text)
	require.NoError(tb, err)
	r, err := world.Run(f, world.Options{})
	require.NoError(tb, err)
	require.Equal(tb, check.Passed, r.Verdict, r.Summary)
}

// BenchmarkExpectSteps reports the time per step, which must not grow with their number.
func BenchmarkExpectSteps(b *testing.B) {
	for _, steps := range []int{200, 2000, 8000} {
		b.Run(strconv.Itoa(steps), func(b *testing.B) {
			for b.Loop() {
				runSteps(b, steps)
			}
			b.ReportMetric(float64(b.Elapsed().Microseconds())/float64(b.N*steps), "µs/step")
		})
	}
}

func TestAllocationsGrowLinearlyWithSteps(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	perStep := func(steps int) float64 {
		return testing.AllocsPerRun(1, func() { runSteps(t, steps) }) / float64(steps)
	}
	require.Less(t, perStep(300), 1.1*perStep(60))
}
