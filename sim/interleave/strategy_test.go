package interleave_test

import (
	"slices"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/goruntime/gotest"
	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/interleave"
)

// Each of the callers has to be preempted twice.
func TestCheckThenActIsFoundAtAHighLimit(t *testing.T) {
	testenv.Slow(t)
	const limit = 20
	o := explore(t, interleave.Options{Schedules: 1000}, func(t testing.TB) {
		var held atomic.Int32
		use := func() {
			if held.Load() < limit {
				assert.LessOrEqual(t, held.Add(1), int32(limit), "over the limit")
				held.Add(-1)
			}
		}
		together(slices.Repeat([]func(){use}, limit+1)...)
	})
	require.Contains(t, o.failure, "over the limit")
}

func TestRarePreemptionPointIsFoundAmongFrequentOnes(t *testing.T) {
	testenv.Slow(t)
	t.Setenv(gotest.FocusVariable, "interleave/strategy_test.go")
	o := explore(t, interleave.Options{Schedules: 50}, func(t testing.TB) {
		var count, unrelated atomic.Int32
		incrementAfter := func(steps int) func() {
			return func() {
				for range steps {
					unrelated.Add(1)
				}
				before := count.Load()
				count.Store(before + 1)
			}
		}
		together(incrementAfter(200), incrementAfter(700))
		assert.EqualValues(t, 2, count.Load(), "lost update")
	})
	require.Contains(t, o.failure, "lost update")
}
