package interleave_test

import (
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/interleave"
)

// randomValueAndOrder runs three goroutines, and returns what identifies the schedule.
func randomValueAndOrder() string {
	const rounds = 6
	var order [3 * rounds]byte
	var steps atomic.Int32
	count := func(name byte) func() {
		return func() {
			for range rounds {
				order[steps.Add(1)-1] = name
			}
		}
	}
	together(count('a'), count('b'), count('c'))
	return fmt.Sprint(rand.Int(), string(order[:]))
}

// The bounded search gives up under the smallest budget, which must not change the samples.
func TestLargerBudgetIncludesTheSchedulesOfASmallOne(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	var smaller map[string]bool
	for _, budget := range []int{20, 200, 0} {
		tried := map[string]bool{}
		o := explore(t, interleave.Options{Schedules: budget}, func(testing.TB) { tried[randomValueAndOrder()] = true })
		require.Empty(t, o.failure)
		require.Greater(t, len(tried), len(smaller))
		for schedule := range smaller {
			require.True(t, tried[schedule], "Schedules: %d misses %s", budget, schedule)
		}
		smaller = tried
	}
}

func TestEachSampleHasItsOwnRandomValues(t *testing.T) {
	uses := map[int]int{}
	explore(t, interleave.Options{Schedules: 50}, func(testing.TB) {
		uses[rand.Int()]++
		randomValueAndOrder()
	})
	maps.DeleteFunc(uses, func(_, n int) bool { return n == 1 })
	require.Len(t, uses, 1, "only the systematic strategies share a seed")
}

// setVerbose sets -v until the test ends.
func setVerbose(t *testing.T, value string) {
	v := flag.Lookup("test.v").Value
	before := v.String()
	require.NoError(t, v.Set(value))
	t.Cleanup(func() { require.NoError(t, v.Set(before)) })
}

func TestProgressNeedsVerboseAndChangesNoSchedule(t *testing.T) {
	search := func(verbose string) (log string, tried []string) {
		setVerbose(t, verbose)
		o := explore(t, interleave.Options{Schedules: 30}, func(testing.TB) {
			interleave.UseUpProgressInterval()
			tried = append(tried, randomValueAndOrder())
		})
		return o.progress + o.log, tried
	}
	quiet, want := search("false")
	require.NotContains(t, quiet, "still exploring")

	log, got := search("true")
	require.Contains(t, log, "still exploring, after 7 of up to 30 schedules\n")
	require.NotContains(t, log, "warning")
	require.Equal(t, want, got)
}

func TestProgressNamesTheDefaultBudgetAndGoesOnAfterAFailure(t *testing.T) {
	setVerbose(t, "true")
	o := explore(t, interleave.Options{Timeout: time.Hour}, func(t testing.TB) {
		interleave.UseUpProgressInterval()
		lostUpdate(t, false)
	})
	require.Contains(t, o.progress, "after 1 of up to 16,000 schedules (Options.Timeout is 1h0m0s)\n")
	require.Regexp(t, `still examining schedule \d+, which has failed\n`, o.progress)
}
