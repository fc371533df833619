package survey

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/wlmsim/wlmsim/sim/internal/searchlog"
)

// placeSeenPages gives each scroll page an index, which its task does not name. It runs after
// [polledTrace.placeMissedSearches]: the per-index counters include pages and the nodes' totals do not,
// so what the windows still have is mostly pages.
func (t *polledTrace) placeSeenPages() {
	var all, pages []*sighting
	for i := range t.seen {
		all = append(all, &t.seen[i])
		if t.seen[i].kind == searchlog.ScrollPage {
			pages = append(pages, &t.seen[i])
		}
	}
	if pages == nil {
		return
	}
	longestFirst := func(a, b *sighting) int { return cmp.Compare(b.gone-b.start, a.gone-a.start) }
	for _, page := range slices.SortedStableFunc(slices.Values(pages), longestFirst) {
		page.index = t.claimUnseen(page)
	}
	slices.SortStableFunc(all, func(a, b *sighting) int { return cmp.Compare(a.gone, b.gone) })
	for _, page := range pages {
		if page.index == 0 {
			page.index = predecessorIndex(page, all)
		}
	}
}

// claimUnseen takes an unseen search from the slowest expression that has one while a page runs, and
// returns that expression, or 0.
func (t *polledTrace) claimUnseen(page *sighting) (slowest searchlog.Name) {
	var from map[searchlog.Name]int
	for _, w := range t.windowsAround(page.start, page.gone) {
		for _, expression := range slices.SortedFunc(maps.Keys(w.unseen), t.briefestFirst) {
			e := t.expressions[expression]
			if e != nil && w.unseen[expression] > 0 && (from == nil || e.briefFraction() < t.expressions[slowest].briefFraction()) {
				slowest, from = expression, w.unseen
			}
		}
	}
	if from != nil {
		from[slowest]--
	}
	return slowest
}

// predecessorIndex returns the index of the search that a page most likely continues, or 0. That search
// ended about when the page started, took about as long, and is probably a page too. byEnd is sorted by
// the first poll without each search.
func predecessorIndex(page *sighting, byEnd []*sighting) (index searchlog.Name) {
	const (
		near     = 2 * pollInterval
		shortest = pollInterval / 10 // Shorter durations cannot be told apart.
	)
	observed := func(s *sighting) float64 { return float64(s.lastSeen - s.start + shortest) }
	first, _ := slices.BinarySearchFunc(byEnd, page.start-near, func(s *sighting, at time.Duration) int { return cmp.Compare(s.gone, at) })
	least := math.Inf(1)
	for _, s := range byEnd[first:] {
		if s.gone > page.start+near {
			break
		}
		if s.index == 0 || s.start >= page.start || s.lastSeen > page.start+shortest {
			continue
		}
		mismatch := math.Abs(math.Log(observed(s) / observed(page)))
		if s.kind != searchlog.ScrollPage {
			mismatch += 2
		}
		if s.gone < page.start { // The client would have waited before it requested the page.
			mismatch++
		}
		if mismatch < least {
			least, index = mismatch, s.index
		}
	}
	return index
}
