package load

import (
	"maps"
	"slices"
	"time"

	"github.com/wlmsim/wlmsim/sim/internal/outcome"
)

// Histogram counts latencies by milliseconds, rounded up to two significant digits.
type Histogram map[int64]uint64

func (h Histogram) add(d time.Duration) {
	ms, unit := int64((d+time.Millisecond-1)/time.Millisecond), int64(1)
	for ms > 100*unit {
		unit *= 10
	}
	h[(ms+unit-1)/unit*unit]++
}

// Percentile returns the nearest-rank percentile, or nil if the histogram is empty.
func (h Histogram) Percentile(percent uint64) *int64 {
	var total, seen uint64
	for _, n := range h {
		total += n
	}
	for _, ms := range slices.Sorted(maps.Keys(h)) {
		seen += h[ms]
		if seen > 0 && 100*seen >= percent*total {
			return &ms
		}
	}
	return nil
}

// Snapshot returns a copy of a tally's counts, and of its histogram of latencies. The histogram is empty unless
// [Tally.CountOnly] is set.
func (t *Tally) Snapshot() (outcome.Counts, Histogram) {
	t.mu.Lock()
	defer t.mu.Unlock()
	rounded := Histogram{}
	maps.Copy(rounded, t.rounded)
	return t.countsLocked(), rounded
}
