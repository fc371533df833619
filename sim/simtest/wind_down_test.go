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
		{"the first has waited", []time.Duration{8 * s}, 3 * s},
		{"a later one has waited", []time.Duration{100 * ms, 20 * s}, 3100 * ms},
		{"all are slow", []time.Duration{5 * s, 4 * s, 6 * s}, 7 * s},
	}
	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			now := time.Now()
			estimate := windDown{began: now, cutoff: now.Add(30 * s)}
			var got time.Duration
			for _, took := range row.schedules {
				now = now.Add(took)
				got = estimate.afterSchedule(now)
			}
			require.Equal(t, row.want, got)
		})
	}
}
