package entries

import (
	"slices"

	"github.com/wlmsim/wlmsim/sim/scenario"
)

// maxChance is how often a range that does not matter may get a window.
const maxChance = 0.01

// Window is the span from the lowest to the highest time that the runs of an entry have drawn.
type Window struct {
	Min, Max scenario.Duration
	Tried    int // all runs that tried a time in the span
	InEntry  int // those of them that are in the entry
}

// Window returns the span of the entry's runs, and whether it is narrow enough to mean something. Any runs
// have a span with none of them outside, so it is compared with that of as many runs picked at random.
// Among 20 runs, three are neighbours in one campaign of 63, and get no window. Four are in one of 285.
//
// The comparison includes the runs whose fault had no effect. A lag has none unless it meets an update, so the
// runs in which it missed are what shows its window.
func (k *Key) Window() (w Window, ok bool) {
	var times []scenario.Duration
	for _, d := range k.Draws {
		if d.InEntry {
			times = append(times, d.Time)
		}
	}
	if k.Range == nil || times == nil {
		return w, false
	}
	w = Window{Min: slices.Min(times), Max: slices.Max(times)}
	isInside := func(d Draw) bool { return d.Decided && w.Min <= d.Time && d.Time <= w.Max }
	w.Tried = k.count(func(d Draw) bool { return d.Tried && isInside(d) })
	w.InEntry = k.count(func(d Draw) bool { return d.Tried && d.InEntry })
	decided := k.count(func(d Draw) bool { return d.Decided })
	return w, chanceOfSpan(float64(len(times)), float64(k.count(isInside)), float64(decided)) < maxChance
}

// chanceOfSpan returns the probability that k of n sorted runs, picked at random, lie among m neighbours.
// C(m,k) picks lie among the last m runs. Each of the n-m earlier runs is the first of C(m-1,k-1) more,
// which is k/m times as many.
func chanceOfSpan(k, m, n float64) float64 {
	amongLast := 1.0 // C(m,k) / C(n,k)
	for i := 0.0; i < k; i++ {
		amongLast *= (m - i) / (n - i)
	}
	return amongLast * (1 + (n-m)*k/m)
}
