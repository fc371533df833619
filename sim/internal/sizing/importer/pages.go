package importer

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/wlmsim/wlmsim/internal/searchlog"
)

// placeSeenPages infers the index of each scroll request (page) that polls saw, because _tasks does not
// show it. The per-index counters include pages. So once [polledTrace.placeMissedSearches] has accounted
// for ordinary searches, an index with counts left over was probably being scrolled. Failing that, a page
// gets the index of the search that it seems to continue.
func (t *polledTrace) placeSeenPages() {
	var all, pages []*seenSearch
	for i := range t.seen {
		all = append(all, &t.seen[i])
		if t.seen[i].kind == searchlog.ScrollPage {
			pages = append(pages, &t.seen[i])
		}
	}
	if pages == nil {
		return
	}
	longestFirst := func(a, b *seenSearch) int { return cmp.Compare(b.gone-b.start, a.gone-a.start) }
	for _, page := range slices.SortedStableFunc(slices.Values(pages), longestFirst) {
		page.index = t.claimUnseen(page)
	}
	slices.SortStableFunc(all, func(a, b *seenSearch) int { return cmp.Compare(a.gone, b.gone) })
	for _, page := range pages {
		if page.index == 0 {
			page.index = predecessorIndex(page, all)
		}
	}
}

// claimUnseen guesses the index expression of a scroll page. It looks for expressions whose per-index counters show
// unexplained searches around the time of the page. Of those, it picks the expression with the slowest searches.
// Polls rarely miss a slow search, so that expression's unexplained count is the most likely to be a page. It then
// lowers that count by one. It returns 0 if there is no such expression.
func (t *polledTrace) claimUnseen(page *seenSearch) (slowest searchlog.Name) {
	var from map[searchlog.Name]int
	for _, w := range t.windowsAround(page.start, page.gone) {
		for _, expression := range slices.SortedFunc(maps.Keys(w.unseen), t.briefestFirst) {
			e := t.expressions[expression]
			hasUnseen := e != nil && w.unseen[expression] > 0
			if hasUnseen && (from == nil || e.briefFraction() < t.expressions[slowest].briefFraction()) {
				slowest, from = expression, w.unseen
			}
		}
	}
	if from != nil {
		from[slowest]--
	}
	return slowest
}

// predecessorIndex returns the index of the request that most likely preceded a page in the same scroll,
// or 0 if there is none. The best match ended about when the page started, took about as long, and is
// itself a scroll page. byEnd has all searches that polls saw, sorted by end time.
func predecessorIndex(page *seenSearch, byEnd []*seenSearch) (index searchlog.Name) {
	const (
		near = 2 * pollInterval
		// shortest is about the precision with which polls measure a duration.
		shortest = pollInterval / 10
	)
	observed := func(s *seenSearch) float64 { return float64(s.lastSeen - s.start + shortest) }

	first, _ := slices.BinarySearchFunc(byEnd, page.start-near, func(s *seenSearch, at time.Duration) int {
		return cmp.Compare(s.gone, at)
	})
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
		// Clients usually request the next page at once, so a search that ended earlier is a worse match.
		if s.gone < page.start {
			mismatch++
		}

		if mismatch < least {
			least, index = mismatch, s.index
		}
	}
	return index
}
