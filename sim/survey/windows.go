package survey

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/wlmsim/wlmsim/sim/internal/searchlog"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// window is the time between two readings of the per-index counters, which is about a second. The
// nodes' totals tell when and where the polls missed a search, and the windows tell of which index.
type window struct {
	from, to time.Duration
	queries  map[string]int64 // The shards of each index finished this many queries.
	// unseen has, by index expression, the searches that the counters show and nothing accounts for yet.
	unseen map[searchlog.Name]int
}

// addWindow records how the per-index counters have grown since their last reading.
func (t *polledTrace) addWindow(now reading, passed time.Duration) {
	w := window{to: passed, queries: map[string]int64{}, unseen: map[searchlog.Name]int{}}
	if n := len(t.windows); n > 0 {
		w.from = t.windows[n-1].to
	}
	for name, c := range now.counts {
		// A shard that reports again after a failure brings its whole history along.
		if grown := c.total - t.indexStats.counts[name].total; grown > 0 && now.missing == t.indexStats.missing {
			w.queries[name] = grown
		}
	}
	t.windows, t.indexStats = append(t.windows, w), now
}

// windowsAround returns the windows that overlap a period, and one more on each side.
func (t *polledTrace) windowsAround(from, to time.Duration) []window {
	endsAt := func(w window, at time.Duration) int { return cmp.Compare(w.to, at) }
	first, _ := slices.BinarySearchFunc(t.windows, from, endsAt)
	last, _ := slices.BinarySearchFunc(t.windows, to, endsAt)
	return t.windows[max(0, first-1):min(len(t.windows), last+2)]
}

// tenant stands for the searches of one index expression that the polls saw.
type tenant struct {
	indices    []string
	seen, once int // Of the seen searches, once were in a single poll.
}

// speed is higher for a tenant with shorter searches. It is -1 for nil, which is an index that no poll saw.
func (e *tenant) speed() float64 {
	if e == nil {
		return -1
	}
	return float64(e.once) / float64(e.seen)
}

// findTenants fills in t.tenants.
func (t *polledTrace) findTenants(indices map[string]Index, aliases map[string][]string) {
	c := scenario.Cluster{Indices: map[string]scenario.Index{}, Aliases: aliases}
	for name := range indices {
		c.Indices[name] = scenario.Index{}
	}
	t.tenants = map[searchlog.Name]*tenant{}
	for _, s := range t.seen {
		if s.kind == searchlog.ScrollPage {
			continue
		}
		if t.tenants[s.index] == nil {
			expression := t.names.Text(s.index)
			selected := c.Resolve(expression)
			if !isSystemIndex(expression) { // A wildcard leaves out hidden indices.
				selected = slices.DeleteFunc(selected, isSystemIndex)
			}
			t.tenants[s.index] = &tenant{indices: selected}
		}
		t.tenants[s.index].seen++
		if s.once {
			t.tenants[s.index].once++
		}
	}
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
	for _, e := range t.tenants {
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
// among its indices, after the narrower expressions have claimed theirs. What remains belongs to
// indices that no poll saw, unless they may be behind an expression that could not be resolved, such as
// date math or an alias that the user may not read.
func (t *polledTrace) countUnseen(indices map[string]Index) {
	narrowestFirst := slices.SortedFunc(maps.Keys(t.tenants), func(a, b searchlog.Name) int {
		x, y := t.tenants[a], t.tenants[b]
		return cmp.Or(len(x.indices)-len(y.indices), cmp.Compare(y.speed(), x.speed()), cmp.Compare(a, b))
	})
	unresolved := slices.ContainsFunc(narrowestFirst, func(expression searchlog.Name) bool {
		return len(t.tenants[expression].indices) == 0 && !isSystemIndex(t.names.Text(expression))
	})
	ambiguous := t.ambiguousTenants()
	perSearch, balance, seen := t.queriesPerSearch(indices), balances{}, t.seen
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
			for _, name := range t.tenants[expression].indices {
				balance[name] -= started[expression]
			}
		}
		for _, expression := range narrowestFirst {
			if n := balance.claim(t.tenants[expression].indices...); n > 0 && !ambiguous[expression] {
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

// ambiguousTenants returns the expressions that the counters cannot tell apart: those that select the same
// indices, as filtered aliases do, and that all have searches brief enough to be missed.
func (t *polledTrace) ambiguousTenants() map[searchlog.Name]bool {
	first, ambiguous := map[string]searchlog.Name{}, map[searchlog.Name]bool{}
	for expression, e := range t.tenants {
		if e.once == 0 {
			continue
		}
		indices := strings.Join(e.indices, ",")
		if other, taken := first[indices]; taken {
			ambiguous[expression], ambiguous[other] = true, true
		}
		first[indices] = expression
	}
	return ambiguous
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
