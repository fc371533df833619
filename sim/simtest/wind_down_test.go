package simtest

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestWindDownTellsAWaitFromSlowSchedules(t *testing.T) {
	const ms, s = time.Millisecond, time.Second
	rows := []struct {
		name      string
		schedules []time.Duration
		want      time.Duration
	}{
		{"quick schedules", []time.Duration{100 * ms, 300 * ms}, 800 * ms},
		{"the first is slow", []time.Duration{16 * s}, 19 * s},
		{"the first has waited", []time.Duration{8 * s, 100 * ms}, 3100 * ms},
		{"a later one has waited", []time.Duration{100 * ms, 20 * s}, 3100 * ms},
		{"all are slow", []time.Duration{5 * s, 4 * s, 6 * s}, 7 * s},
	}
	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			now := time.Now()
			estimate := windDown{began: now, cutoff: now.Add(30 * s)}
			var got time.Duration
			for i, took := range row.schedules {
				now = now.Add(took)
				got = estimate.afterBatch(now, i+1)
			}
			require.Equal(t, row.want, got)
		})
	}
}

func TestWindDownCoversSlowSchedulesThatEndTogether(t *testing.T) {
	began := time.Now()
	estimate := windDown{began: began, cutoff: began.Add(30 * time.Second)}
	estimate.afterBatch(began.Add(5*time.Second), 1)
	require.Equal(t, 8*time.Second, estimate.afterBatch(began.Add(10*time.Second), 3))
	require.Equal(t, 5*time.Second, estimate.afterBatch(began.Add(15*time.Second), 19), "with 16 workers")
}
