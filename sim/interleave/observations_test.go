package interleave_test

import (
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/interleave"
)

func TestPassSaysWhetherItLeftOutSinglePreemptions(t *testing.T) {
	body := func(testing.TB) {
		var count atomic.Int32
		add := func() {
			for range 4 {
				count.Add(1)
			}
		}
		together(add, add, add)
	}
	const gap = "some schedules with a single preemption"

	for _, row := range []struct {
		name    string
		options interleave.Options
		want    string
	}{
		{"few schedules", interleave.Options{Schedules: 10}, gap + " (raise Options.Schedules)"},
		{"little time", interleave.Options{Timeout: time.Nanosecond}, gap + " (raise Options.Timeout)"},
	} {
		t.Run(row.name, func(t *testing.T) {
			o := explore(t, row.options, body)
			require.Contains(t, o.log, "only sampled:\n  - "+row.want, o.failure)
			require.NotContains(t, o.log, "warning")
		})
	}

	bounded := explore(t, interleave.Options{Schedules: 150}, body)
	require.Regexp(t, `(?s)in at most 1 scheduling decision`, bounded.log, bounded.failure)
	require.Contains(t, bounded.log, "only sampled:\n  - long preemptions")
	require.NotContains(t, bounded.log, gap)

	exhausted := explore(t, interleave.Options{Schedules: 100}, func(testing.TB) {
		var count atomic.Int32
		together(func() { count.Add(1) })
	})
	require.Contains(t, exhausted.log, "is covered", exhausted.failure)
	require.NotContains(t, exhausted.log, "single preemption")
	require.NotContains(t, exhausted.log, "long preemptions")
}
