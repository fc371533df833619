package triage_test

import (
	"math/bits"
	"testing"

	"github.com/wlmsim/wlmsim/sim/internal/report/triage"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// The test lists every way in which some of 15 runs can fail, and counts those that are as narrow.
func TestWindowNeedsAChanceBelowOnePercent(t *testing.T) {
	const runs = 15
	span := func(failed uint) int { return bits.Len(failed) - bits.TrailingZeros(failed) }
	var asNarrow [runs + 1][runs + 1]int // by the number of failures, and then by span
	for failed := uint(1); failed < 1<<runs; failed++ {
		for wider := span(failed); wider <= runs; wider++ {
			asNarrow[bits.OnesCount(failed)][wider]++
		}
	}
	for failed := uint(1); failed < 1<<runs; failed++ {
		key := triage.Key{Range: &scenario.Range{Max: runs}}
		for i := range runs {
			draw := triage.Draw{Time: scenario.Duration(i), Decided: true, Tried: true, InEntry: failed&(1<<i) != 0}
			key.Draws = append(key.Draws, draw)
		}
		ways := asNarrow[bits.OnesCount(failed)]
		want := 100*ways[span(failed)] < ways[runs]
		if window, got := key.Window(); got != want || window.Tried != span(failed) {
			t.Fatalf("failures %015b: Window() = %+v, %v; want %d tried, %v", failed, window, got, span(failed), want)
		}
	}
}
