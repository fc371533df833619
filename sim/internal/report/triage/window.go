package triage

import (
	"slices"

	"github.com/wlmsim/wlmsim/sim/scenario"
)

// maxChance is the significance level of [Key.Window]. If a drawn time has nothing to do with a failure, this is
// the highest probability that the failure still seems confined to a narrow span of that time.
const maxChance = 0.01

// Window is the span from the lowest to the highest time that the runs of an entry have drawn.
type Window struct {
	Min, Max scenario.Duration
	Tried    int // all runs that tried a time in the span
	InEntry  int // how many of those runs had the problem, and so are in the [Entry]
}

// Window returns the span of the times that the entry's runs drew, and whether it is too narrow to be chance. Any
// set of runs has some span, so Window computes how likely it is that the same number of runs, picked at random,
// would lie as close together. For example, sort 20 runs by their times. Three random runs are neighbours with a
// probability of 1 in 63. That is above maxChance, so ok is false for three neighbours. For four neighbours the
// probability is 1 in 285, so ok is true.
//
// If the key's fault had no effect in some runs, there are two tests, each at half of maxChance. The first test
// leaves those runs out, since their failures have another cause. The second includes them, because they can be
// what reveals the window. For example, a delay of the applier has an effect only if it meets an update, so every
// run outside its window is a run without effect.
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

// chanceOfSpan returns the probability that k of n sorted runs, picked at random, lie among m neighbours. Of all
// C(n,k) ways to pick them, C(m,k) lie within the last m runs. Each of the n-m earlier runs is the first run of
// another C(m-1,k-1) ways, and C(m-1,k-1) is C(m,k) times k/m.
func chanceOfSpan(k, m, n float64) float64 {
	amongLast := 1.0 // C(m,k) / C(n,k)
	for i := 0.0; i < k; i++ {
		amongLast *= (m - i) / (n - i)
	}
	return amongLast * (1 + (n-m)*k/m)
}
