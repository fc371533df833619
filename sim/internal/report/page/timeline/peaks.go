package timeline

import (
	"slices"
	"time"
)

// BinValue is the index of a bin, and the value from that bin on. The bins before the first BinValue have the value 0.
// A run can have thousands of buckets that are mostly empty, so a value for every bin would enlarge its page.
type BinValue [2]int

// binPermits sets the fields of b that a chart draws, for the bins of the attempts.
func (b *Bucket) binPermits(a *Attempts) {
	held := peakInEachBin(b.Held, a)
	b.Peaks, b.Peak = changesIn(held), slices.Max(held)
	if b.Waiting != nil {
		b.WaitingPeaks = changesIn(peakInEachBin(b.Waiting, a))
	}
	if b.WithUncounted == nil {
		return
	}

	totals := peakInEachBin(b.WithUncounted, a)
	uncounted := make([]int, len(totals))
	for bin, total := range totals {
		uncounted[bin] = max(0, total-held[bin])
	}
	b.Uncounted, b.PeakWithUncounted = changesIn(uncounted), slices.Max(totals)
}

// peakInEachBin returns the highest value in each bin. That includes the value with which the bin begins.
func peakInEachBin(points []Point, a *Attempts) []int {
	peaks := make([]int, a.Bins)
	value := 0
	for bin := range peaks {
		peaks[bin] = value
		for ; len(points) > 0 && a.binOf(time.Duration(points[0][0])) <= bin; points = points[1:] {
			value = int(points[0][1])
			peaks[bin] = max(peaks[bin], value)
		}
	}
	return peaks
}

// changesIn returns the bins whose value differs from that of the bin before. The result is never nil.
func changesIn(values []int) []BinValue {
	changes := []BinValue{}
	previous := 0
	for bin, value := range values {
		if value != previous {
			changes = append(changes, BinValue{bin, value})
		}
		previous = value
	}
	return changes
}
