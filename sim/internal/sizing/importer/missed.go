package importer

import (
	"cmp"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/wlmsim/wlmsim/internal/searchlog"
)

// placeMissedSearches adds the searches that started and ended between two polls, so that no poll saw
// them. The nodes' counters tell how many there were, and the per-index counters tell which indices they
// searched. It returns the number of added searches whose index is only a guess.
//
// Copying the indices of the searches that polls did see would be wrong, because those are mostly the slow
// ones. A fast tenant's searches would end up in a slow tenant's group. That group would seem larger, its
// throttled percentage smaller, and its limit would come out too low.
func (t *polledTrace) placeMissedSearches() (guessed int) {
	slices.SortStableFunc(t.intervals, func(a, b interval) int { return cmp.Compare(a.to, b.to) })
	usual := t.usualCounts()
	random := rand.New(rand.NewPCG(1, 1))
	rest := t.intervals
	for k, w := range t.windows {
		// This finds the poll intervals that end within the time window w. A small margin is added,
		// because the nodes' clocks are only known to within the latency of a request.
		n, _ := slices.BinarySearchFunc(rest, w.to+pollInterval/4, func(i interval, at time.Duration) int {
			return cmp.Compare(i.to, at)
		})
		guessed += t.placeInWindow(w, rest[:n], usual[k], random)
		rest = rest[n:]
	}
	return guessed + t.guessIndices()
}

// usualCounts returns the baseline against which bursts are detected. For each time window (about a
// second) and index expression, that is the median number of searches that polls missed in the surrounding
// windows. A window longer than maxPollGap could hide a burst in its total, so its baseline is 0.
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

// placeInWindow adds to the trace the searches that no poll saw during w, which is the time between two readings of
// the per-index counters. It returns how many of the added searches are guesses: those on an index that several
// workload groups search, and the extra searches described below.
//
// Each search needs an index expression, a node and a time, so placeInWindow matches up two counts of the missed
// searches. w.unseen has their number for each index expression, but not their nodes. intervals has their number
// for each node between two successive polls, but not their indices. Matched searches are subtracted from both counts.
//
// usual has each expression's usual number of missed searches per window. An excess of more than two standard
// deviations over that number is a burst, whose searches are kept together. Spreading a burst out would lower the
// trace's peak concurrency, so a throttling limit chosen from the trace would be too low. All other searches are
// spread over the intervals at random.
//
// A burst can also add extra searches, beyond those that w.unseen counts; see [polledTrace.placeBurst] and
// [polledTrace.copyBurstToRivals].
func (t *polledTrace) placeInWindow(
	w window, intervals []interval, usual map[searchlog.Name]int, random *rand.Rand,
) (guessed int) {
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

	// slots has one entry for each missed search that has no index expression yet. The entry is the poll interval
	// in which that search ran. Shuffling the list spreads the remaining searches over the intervals at random.
	var slots []*interval
	for j := range intervals {
		slots = append(slots, slices.Repeat([]*interval{&intervals[j]}, intervals[j].missed)...)
	}
	random.Shuffle(len(slots), func(a, b int) { slots[a], slots[b] = slots[b], slots[a] })
	for j, i := range slots[unexplained:] {
		// The intervals can have more missed searches than are left to add. The surplus has already
		// been added above, as bursts.
		if j < len(steady) {
			t.addMissed(i, steady[j], 1)
		}
		i.missed--
	}
	return guessed + growth
}

// placementOrder returns the index expressions that have missed searches in a time window, the most
// credible first. The order matters if the per-index counters show more searches than the nodes counted,
// because the last expressions then get too few.
//
// Expressions that share an index with another come last, since one search may have been attributed to
// both. Apart from that, the expressions with the shortest searches come first, since polls mostly miss
// short searches.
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

// placeBurst adds a burst of n missed searches of an index expression to the trace. It puts them into the poll
// intervals where they cause the highest concurrency, and subtracts them from the counts in intervals.
//
// untouched is a copy of intervals from before any burst was subtracted. The intervals are chosen from that copy.
// Otherwise the first of two simultaneous bursts would use up the busiest interval, and the second would not get
// its worst case.
//
// n can be too low, because [polledTrace.countUnseen] has subtracted the searches that were still running at
// windowEnd, which the per-index counters do not include yet. So the burst is enlarged by the number of those
// searches. It grows by at most half, and only as far as the node counted enough searches. The result is the number
// of searches added beyond n.
func (t *polledTrace) placeBurst(
	expression searchlog.Name, n int, windowEnd time.Duration, intervals, untouched []interval,
) (growth int) {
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

// copyBurstToRivals handles a burst of n missed searches on an index that several workload groups search.
// The sender is unknown, so to be safe, each of the other groups gets a copy of the burst. It returns the
// number of searches added.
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

// mostConcurrentFirst ranks the intervals between polls by how many searches of an index expression could
// have run concurrently in each. That is the number of missed searches, plus the expression's searches
// that polls saw start on that node around then. It returns positions in intervals, the highest count
// first.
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

// guessIndices adds the missed searches for which the per-index counters gave no index, and returns their
// number. Each gets the index of the observed search that is nearest in time. Missed searches are short,
// so if possible only short searches are copied from: those that appeared in a single poll.
func (t *polledTrace) guessIndices() (guessed int) {
	models := slices.DeleteFunc(slices.Clone(t.seen), func(s seenSearch) bool { return s.kind == searchlog.ScrollPage })
	if slices.ContainsFunc(models, func(s seenSearch) bool { return s.once }) {
		models = slices.DeleteFunc(models, func(s seenSearch) bool { return !s.once })
	}
	for _, i := range t.intervals {
		guessed += i.missed
		t.addMissed(&i, nearestIndex(models, (i.from+i.to)/2), i.missed)
	}
	return guessed
}

// nearestIndex returns the index expression of the search that started nearest to a time, or 0 if there is none.
func nearestIndex(seen []seenSearch, at time.Duration) searchlog.Name {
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
func firstFrom(seen []seenSearch, at time.Duration) int {
	i, _ := slices.BinarySearchFunc(seen, at, func(s seenSearch, at time.Duration) int {
		return cmp.Compare(s.start, at)
	})
	return i
}

// addMissed adds n searches that no poll saw. Their true times are unknown, so each is assumed to last for
// the whole interval between two polls.
func (t *polledTrace) addMissed(i *interval, index searchlog.Name, n int) {
	for range n {
		t.addSearch(searchlog.Search{Start: i.from, Node: i.node, Index: index, Kind: searchlog.Missed}, i.to)
	}
}
