package triage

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
// If the key's fault had no effect in some runs, there are two comparisons, and each gets half the chance. The
// first leaves those runs out, since their failures have another cause. The second includes them: a lag has no
// effect unless it meets an update, so the runs in which it missed are what shows its window.
func (k *Key) Window() (w Window, ok bool) {
	isTried := func(d Draw) bool { return d.Tried }
	isDecided := func(d Draw) bool { return d.Decided }
	if k.count(isTried) == k.count(isDecided) {
		return k.windowAmong(isTried, maxChance)
	}
	if w, ok := k.windowAmong(isTried, maxChance/2); ok {
		return w, true
	}
	return k.windowAmong(isDecided, maxChance/2)
}

func (k *Key) windowAmong(isCompared func(Draw) bool, chance float64) (w Window, ok bool) {
	var times []scenario.Duration
	for _, d := range k.Draws {
		if d.InEntry && isCompared(d) {
			times = append(times, d.Time)
		}
	}
	if k.Range == nil || times == nil {
		return w, false
	}
	w = Window{Min: slices.Min(times), Max: slices.Max(times)}
	isInside := func(d Draw) bool { return isCompared(d) && w.Min <= d.Time && d.Time <= w.Max }
	w.Tried = k.count(func(d Draw) bool { return d.Tried && isInside(d) })
	w.InEntry = k.count(func(d Draw) bool { return d.Tried && d.InEntry })
	return w, chanceOfSpan(float64(len(times)), float64(k.count(isInside)), float64(k.count(isCompared))) < chance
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
