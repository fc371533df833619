package survey

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/wlmsim/wlmsim/sim/internal/searchlog"
)

// window is the time between two readings of the per-index counters, which is about a second. The
// nodes' totals tell when and where the polls missed a search, and the windows tell of which index.
type window struct {
	from, to  time.Duration
	queries   map[string]int64 // The shards of each index finished this many queries.
	restarted []string         // The counters of these indices fell or jumped, so their queries are unknown.
	// unseen has, by index expression, the searches that the counters show and nothing accounts for yet.
	unseen map[searchlog.Name]int
}

// windowSeries has the windows so far.
type windowSeries struct {
	windows     []window
	lastReading reading // The next window starts at this reading.
}

// addWindow records how the per-index counters have grown since their last reading.
func (s *windowSeries) addWindow(now reading, passed time.Duration) {
	w := window{to: passed, queries: map[string]int64{}, unseen: map[searchlog.Name]int{}}
	if n := len(s.windows); n > 0 {
		w.from = s.windows[n-1].to
		w.to = max(w.to, w.from)
	}
	for name, c := range now.counts {
		// A shard that moves loses its history, and one that reports again after a failure brings it along.
		switch grown := c.total - s.lastReading.counts[name].total; {
		case grown < 0 || now.failedShards != s.lastReading.failedShards:
			w.restarted = append(w.restarted, name)
		case grown > 0:
			w.queries[name] = grown
		}
	}
	s.windows = append(s.windows, w)
	s.lastReading = now
}

// windowsAround returns the windows that overlap a period, and one more on each side.
func (t *polledTrace) windowsAround(from, to time.Duration) []window {
	endsAt := func(w window, at time.Duration) int { return cmp.Compare(w.to, at) }
	first, _ := slices.BinarySearchFunc(t.windows, from, endsAt)
	last, _ := slices.BinarySearchFunc(t.windows, to, endsAt)
	return t.windows[max(0, first-1):min(len(t.windows), last+2)]
}

// queriesPerSearch returns how many shard queries a search of each index causes. That is the number of
// shards, unless the counters are too low even for the seen searches, as with routing or skipped shards.
func (t *polledTrace) queriesPerSearch(indices map[string]Index) map[string]float64 {
	queries, seen := map[string]float64{}, map[string]float64{}
	for _, w := range t.windows {
		for name, n := range w.queries {
			queries[name] += float64(n)
		}
	}
	for _, e := range t.expressions {
		for _, name := range e.indices {
			seen[name] += float64(e.seen)
		}
	}
	const slack = 0.2 // Some seen searches fail, or outlast the last reading.
	perSearch := map[string]float64{}
	for name, n := range queries {
		if shards := indices[name].Shards; shards > 0 {
			perSearch[name] = max(1, min(float64(shards), math.Floor(n/max(1, seen[name])+slack)))
		}
	}
	return perSearch
}

// countUnseen fills in the unseen searches of each window.
//
// Each index has a balance: the searches that its counter shows, less those that are accounted for. A
// seen search is subtracted when it starts, although its shards count it later. The balance is negative
// until then, so a slow search never looks like a missed one.
//
// A search of several indices is in the counter of each. So an expression claims the highest balance
// among its indices. Those with the briefest searches claim first, however wide they are, because
// theirs are the searches that polls miss. What remains belongs to indices that no poll saw, unless they
// may be behind an expression that could not be resolved, such as date math or an unreadable alias.
func (t *polledTrace) countUnseen(indices map[string]Index) {
	claimOrder := slices.SortedFunc(maps.Keys(t.expressions), func(a, b searchlog.Name) int {
		x, y := t.expressions[a], t.expressions[b]
		return cmp.Or(cmp.Compare(y.briefFraction(), x.briefFraction()), len(x.indices)-len(y.indices), cmp.Compare(a, b))
	})
	unresolved := slices.ContainsFunc(claimOrder, func(expression searchlog.Name) bool {
		return len(t.expressions[expression].indices) == 0 && !isSystemIndex(t.names.Text(expression))
	})
	perSearch := t.queriesPerSearch(indices)
	balance := balances{}
	seen := t.seen
	for _, w := range t.windows {
		for name, queries := range w.queries {
			if perSearch[name] > 0 {
				balance[name] += float64(queries) / perSearch[name]
			}
		}
		started := map[searchlog.Name]float64{}
		for ; len(seen) > 0 && seen[0].start <= w.to; seen = seen[1:] {
			if seen[0].kind != searchlog.ScrollPage {
				started[seen[0].index]++
			}
		}
		for _, expression := range slices.Sorted(maps.Keys(started)) {
			for _, name := range t.expressions[expression].indices {
				balance[name] -= started[expression]
			}
		}
		for _, name := range w.restarted { // Otherwise the searches that its counter lost would hide later ones.
			delete(balance, name)
		}
		for _, expression := range claimOrder {
			if n := balance.claim(t.expressions[expression].indices...); n > 0 {
				w.unseen[expression] = n
			}
		}
		for _, name := range slices.Sorted(maps.Keys(w.queries)) {
			if n := balance.claim(name); n > 0 && (!unresolved || isSystemIndex(name)) {
				w.unseen[t.names.Of(name)] += n
			}
		}
	}
}

// balances has, by index, the searches that are not accounted for.
type balances map[string]float64

// claim takes the whole searches from the balances of some indices, and returns the most that any had.
func (b balances) claim(indices ...string) (most int) {
	for _, name := range indices {
		if n := math.Round(b[name]); n > 0 {
			b[name] -= n
			most = max(most, int(n))
		}
	}
	return most
}
