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
// the per-index counters. It returns how many the counters do not explain, whose index is a guess.
//
// The seen searches are no fair sample: they are the slow ones. Dividing the missed searches like them
// would move a fast tenant's searches into a slow group, whose bursts then fit under any goal.
func (t *polledTrace) placeMissedSearches() (guessed int) {
	slices.SortStableFunc(t.intervals, func(a, b interval) int { return cmp.Compare(a.to, b.to) })
	usual := t.usualCounts()
	random, rest := rand.New(rand.NewPCG(1, 1)), t.intervals
	for k, w := range t.windows {
		// The clocks of the nodes are only known to within a request's latency.
		n, _ := slices.BinarySearchFunc(rest, w.to+pollInterval/4, func(i interval, at time.Duration) int { return cmp.Compare(i.to, at) })
		t.placeInWindow(w, rest[:n], usual[k], random)
		rest = rest[n:]
	}
	return t.guessIndices()
}

// usualCounts returns, for each window, the steady part of each tenant's unseen searches: their median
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

// placeInWindow divides the missed searches of a window's intervals among the tenants, and takes them
// out of both the intervals and the window.
//
// The counters may show more than the nodes missed, since they include scroll pages. The fastest tenants
// come first then, as theirs are the searches that polls miss. A tenant's steady searches go to random
// intervals. Any excess beyond two standard deviations is a burst, which must not be split up.
func (t *polledTrace) placeInWindow(w window, intervals []interval, usual map[searchlog.Name]int, random *rand.Rand) {
	left := 0
	for _, i := range intervals {
		left += i.missed
	}
	var steady []searchlog.Name
	whole := slices.Clone(intervals)
	for _, expression := range t.fastestFirst(w) {
		n := min(left, w.unseen[expression])
		left -= n
		w.unseen[expression] -= n
		if burst := n - usual[expression]; float64(burst) > 2*math.Sqrt(float64(usual[expression])) {
			t.placeBurst(expression, burst, intervals, whole)
			n -= burst
		}
		steady = append(steady, slices.Repeat([]searchlog.Name{expression}, n)...)
	}
	var slots []*interval // There is one for each search that is still missed.
	for j := range intervals {
		slots = append(slots, slices.Repeat([]*interval{&intervals[j]}, intervals[j].missed)...)
	}
	random.Shuffle(len(slots), func(a, b int) { slots[a], slots[b] = slots[b], slots[a] })
	for j, i := range slots[left:] {
		if j < len(steady) { // There are more slots if bursts shared an interval.
			t.addMissed(i, steady[j], 1)
		}
		i.missed--
	}
}

func (t *polledTrace) fastestFirst(w window) []searchlog.Name {
	return slices.SortedFunc(maps.Keys(w.unseen), func(a, b searchlog.Name) int {
		return cmp.Or(cmp.Compare(t.tenants[b].speed(), t.tenants[a].speed()), cmp.Compare(a, b))
	})
}

// placeBurst puts n searches where they add most to a tenant's concurrency: in the intervals with the most
// missed searches and seen searches of its own. whole has the intervals before any was taken from. If two
// tenants burst in one window, it is unknown whose burst was the larger, so each gets the worst case.
func (t *polledTrace) placeBurst(expression searchlog.Name, n int, intervals, whole []interval) {
	order, crowd := make([]int, len(whole)), make([]int, len(whole))
	for j, i := range whole {
		order[j], crowd[j] = j, i.missed
		for _, s := range t.seen[firstFrom(t.seen, i.from-pollInterval):firstFrom(t.seen, i.to)] {
			if s.index == expression && s.node == i.node && s.gone > i.from {
				crowd[j]++
			}
		}
	}
	slices.SortStableFunc(order, func(a, b int) int { return crowd[b] - crowd[a] })
	for _, j := range order {
		placed := min(n, whole[j].missed)
		t.addMissed(&whole[j], expression, placed)
		intervals[j].missed = max(0, intervals[j].missed-placed)
		n -= placed
	}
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
