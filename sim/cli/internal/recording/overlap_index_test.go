package recording

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/scenario"
)

func TestSlowLinkIsSubtractedAfterAShorterFaultHasEnded(t *testing.T) {
	latency := &scenario.Range{Min: scenario.Duration(5 * ms), Max: scenario.Duration(5 * ms)}
	slowLink := func(from, to time.Duration) event {
		link := &scenario.Link{Latency: latency}
		return event{fault: &fault{Link: link}, from: from, to: to, ended: true}
	}
	index := newOverlapIndex([]event{
		paused("m2", "m1", 0, 500*ms),
		slowLink(time.Second, 10*time.Second),
		paused("m2", "m1", 2*time.Second, 3*time.Second),
		paused("m2", "m1", 5*time.Second, 6*time.Second),
		paused("m2", "m1", 9*time.Second, 12*time.Second),
	})

	for _, row := range []struct {
		name       string
		from, want time.Duration // want is 0 if the time cannot be known.
	}{
		{"between faults", 700 * ms, 100 * ms},
		{"as the link becomes slow", 950 * ms, 0},
		{"before the first pause", 1500 * ms, 80 * ms},
		{"during both faults", 2950 * ms, 0},
		{"after one pause", 4 * time.Second, 80 * ms},
		{"after two pauses", 7 * time.Second, 80 * ms},
		{"during a pause that outlasts the link", 11 * time.Second, 0},
	} {
		search := searched(&request{}, row.from, 100*ms, 200)
		got, known := index.undelayedTimeOf(&search)
		require.Equal(t, row.want > 0, known, row.name)
		if known {
			require.Equal(t, row.want, got, row.name)
		}
	}
}
