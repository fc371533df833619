package survey

import (
	"cmp"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/wlmsim/wlmsim/sim/internal/searchlog"
)

// placeMissedSearches adds the missed searches of all intervals to the trace. Their indices come from
// the per-index counters. It returns how many have a group that the counters do not confirm.
//
// The seen searches are no fair sample: they are the slow ones. Dividing the missed searches like them
// would move a fast tenant's searches into a slow group, whose bursts then fit under any goal.
func (t *polledTrace) placeMissedSearches() (guessed int) {
	slices.SortStableFunc(t.intervals, func(a, b interval) int { return cmp.Compare(a.to, b.to) })
	usual := t.usualCounts()
	random := rand.New(rand.NewPCG(1, 1))
	rest := t.intervals
	for k, w := range t.windows {
		// The clocks of the nodes are only known to within a request's latency.
		n, _ := slices.BinarySearchFunc(rest, w.to+pollInterval/4, func(i interval, at time.Duration) int { return cmp.Compare(i.to, at) })
		guessed += t.placeInWindow(w, rest[:n], usual[k], random)
		rest = rest[n:]
	}
	return guessed + t.guessIndices()
}

// usualCounts returns, for each window, the steady part of each expression's unseen searches: their median
// over the nearby windows. It is 0 in a window that is too long for a burst to stand out.
func (t *polledTrace) usualCounts() []map[searchlog.Name]int {
	const nearby = 3
	usual := make([]map[searchlog.Name]int, len(t.windows))
	for k, w := range t.windows {
		if w.to-w.from > maxPollGap {
			continue
		}
		usual[k] = map[searchlog.Name]int{}
		for expression := range w.unseen {
			var counts []int
			for _, other := range t.windows[max(0, k-nearby):min(len(t.windows), k+nearby+1)] {
				counts = append(counts, other.unseen[expression])
			}
			usual[k][expression] = median(counts)
		}
	}
	return usual
}

// placeInWindow divides the missed searches of a window's intervals among the expressions, and takes them
// out of both the intervals and the window. It returns how many it added that may not be the group's.
//
// An expression's steady searches go to random intervals. Any excess beyond two standard deviations is a
// burst, which must not be split up. A burst decides a limit, so each group that may have sent it gets it.
func (t *polledTrace) placeInWindow(w window, intervals []interval, usual map[searchlog.Name]int, random *rand.Rand) (guessed int) {
	unexplained, growth := 0, 0
	for _, i := range intervals {
		unexplained += i.missed
	}
	var steady []searchlog.Name
	untouched := slices.Clone(intervals)
	for _, expression := range t.placementOrder(w) {
		n := min(unexplained, w.unseen[expression])
		unexplained -= n
		w.unseen[expression] -= n
		burst := n - usual[expression]
		if float64(burst) > 2*math.Sqrt(float64(usual[expression])) {
			growth += t.placeBurst(expression, burst, w.to, intervals, untouched)
		} else {
			burst = 0
		}
		if e := t.expressions[expression]; e.contested() {
			guessed += n + t.copyBurstToRivals(e, burst, untouched)
		}
		steady = append(steady, slices.Repeat([]searchlog.Name{expression}, n-burst)...)
	}
	unexplained = max(0, unexplained-growth)
	var slots []*interval // There is one for each search that is still missed.
	for j := range intervals {
		slots = append(slots, slices.Repeat([]*interval{&intervals[j]}, intervals[j].missed)...)
	}
	random.Shuffle(len(slots), func(a, b int) { slots[a], slots[b] = slots[b], slots[a] })
	for j, i := range slots[unexplained:] {
		if j < len(steady) { // There are more slots if bursts grew, or shared an interval.
			t.addMissed(i, steady[j], 1)
		}
		i.missed--
	}
	return guessed + growth
}

// placementOrder returns the expressions that have unseen searches in a window.
//
// The counters may show more than the nodes missed, and the last expressions then go short. Overlapping
// expressions come last, since two of them can claim the same search. Otherwise the excess is scroll
// pages, and the briefest come first, as theirs are the searches that polls miss.
func (t *polledTrace) placementOrder(w window) []searchlog.Name {
	var separate, overlapping []searchlog.Name
	for _, expression := range slices.SortedFunc(maps.Keys(w.unseen), t.briefestFirst) {
		if e := t.expressions[expression]; e != nil && e.overlaps {
			overlapping = append(overlapping, expression)
		} else {
			separate = append(separate, expression)
		}
	}
	return append(separate, overlapping...)
}

// placeBurst adds a burst of n searches, and takes it out of intervals. untouched has the intervals before
// any was taken from: if two expressions burst in one window, it is unknown whose burst was the larger, so
// each gets the worst case.
//
// The counters understate a burst by the expression's seen searches that are still running at the end of
// the window (see [polledTrace.countUnseen]). So the burst grows by those, as far as its last interval has
// room, and by at most half, lest a stray search become a burst. placeBurst returns that growth.
func (t *polledTrace) placeBurst(expression searchlog.Name, n int, windowEnd time.Duration, intervals, untouched []interval) (growth int) {
	understated := min(t.expressions[expression].runningAt(windowEnd), n/2)
	for _, j := range t.mostConcurrentFirst(expression, untouched) {
		placed := min(n, untouched[j].missed)
		growth = min(understated, untouched[j].missed-placed)
		t.addMissed(&untouched[j], expression, placed+growth)
		intervals[j].missed = max(0, intervals[j].missed-placed)
		n -= placed
		if n == 0 {
			break
		}
	}
	return growth
}

// copyBurstToRivals adds a burst of n searches for each other group that may have sent it, and returns the
// number of added searches.
func (t *polledTrace) copyBurstToRivals(e *seenExpression, n int, intervals []interval) (copied int) {
	for _, rival := range e.rivals {
		rest := n
		for _, j := range t.mostConcurrentFirst(rival, intervals) {
			placed := min(rest, intervals[j].missed)
			t.addMissed(&intervals[j], rival, placed)
			rest -= placed
		}
	}
	return n * len(e.rivals)
}

// mostConcurrentFirst returns the positions of intervals, starting where a burst adds most to an
// expression's concurrency: in the one with the most missed searches, and seen searches of its own.
func (t *polledTrace) mostConcurrentFirst(expression searchlog.Name, intervals []interval) []int {
	order, concurrent := make([]int, len(intervals)), make([]int, len(intervals))
	for j, i := range intervals {
		order[j] = j
		concurrent[j] = i.missed
		for _, s := range t.seen[firstFrom(t.seen, i.from-pollInterval):firstFrom(t.seen, i.to)] {
			if s.index == expression && s.node == i.node && s.gone > i.from {
				concurrent[j]++
			}
		}
	}
	slices.SortStableFunc(order, func(a, b int) int { return concurrent[b] - concurrent[a] })
	return order
}

// guessIndices gives the remaining missed searches the index of the nearest search that only one poll
// saw, and returns their number. A search that several polls saw says little about those that none did.
func (t *polledTrace) guessIndices() (guessed int) {
	models := slices.DeleteFunc(slices.Clone(t.seen), func(s sighting) bool { return s.kind == searchlog.ScrollPage })
	if slices.ContainsFunc(models, func(s sighting) bool { return s.once }) {
		models = slices.DeleteFunc(models, func(s sighting) bool { return !s.once })
	}
	for _, i := range t.intervals {
		guessed += i.missed
		t.addMissed(&i, nearestIndex(models, (i.from+i.to)/2), i.missed)
	}
	return guessed
}

// nearestIndex returns the index of the search that started nearest to a time, or 0 if there is none.
func nearestIndex(seen []sighting, at time.Duration) searchlog.Name {
	if len(seen) == 0 {
		return 0
	}
	next := firstFrom(seen, at)
	if next == len(seen) || next > 0 && at-seen[next-1].start < seen[next].start-at {
		next--
	}
	return seen[next].index
}

// firstFrom returns the position of the first search that started at or after a time.
func firstFrom(seen []sighting, at time.Duration) int {
	i, _ := slices.BinarySearchFunc(seen, at, func(s sighting, at time.Duration) int { return cmp.Compare(s.start, at) })
	return i
}

// addMissed adds n searches that run for all of an interval.
func (t *polledTrace) addMissed(i *interval, index searchlog.Name, n int) {
	for range n {
		t.addSearch(searchlog.Search{Start: i.from, Node: i.node, Index: index, Kind: searchlog.Missed}, i.to)
	}
}
