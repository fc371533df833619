package importer

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/wlmsim/wlmsim/internal/rollingindex"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// stream is a steady rate of searches that each cover the same set of indices.
type stream struct {
	// indices has the indices that each search covers, sorted from the highest search rate to the lowest.
	indices []Index
	rate    float64
}

// Two search rates count as equal if the lower is at least sameRate times the higher.
const sameRate = 0.92

// streams guesses which indices are searched together. Per-index statistics do not tell: 10 searches/s on
// each of two indices could be 20 separate searches, or 10 that cover both.
//
// It considers three cases: each index is searched alone, together with related indices (as with logs-*),
// or together with all others. It picks the case, or the mix of two, that best matches the total search
// rate which the nodes report.
func (c *Cluster) streams() []stream {
	alone := nestedStreams(c.Indices, func(name string) string { return name })
	bySeries := nestedStreams(c.Indices, rollingindex.Name)
	base := totalRate(bySeries)
	other := alone
	if c.Searches < base {
		other = nestedStreams(c.Indices, func(string) string { return "" })
	}
	near := func(a, b float64) bool { return min(a, b) >= sameRate*max(a, b) }
	if c.Searches == 0 || near(base, c.Searches) || near(base, totalRate(other)) {
		return bySeries
	}
	weight := (c.Searches - base) / (totalRate(other) - base)
	if weight > sameRate {
		return other
	}
	return slices.Concat(scaled(bySeries, 1-weight), scaled(other, weight))
}

// nestedStreams splits per-index search rates into searches of several indices. Among indices for which
// familyOf returns the same name, it assumes that a search of one index also covers all busier ones. For
// example, 10/s on today's index and 3/s on yesterday's become 7/s on today's alone and 3/s on both.
func nestedStreams(indices []Index, familyOf func(name string) string) (streams []stream) {
	families := map[string][]Index{}
	for _, x := range indices {
		families[familyOf(x.Name)] = append(families[familyOf(x.Name)], x)
	}
	for _, name := range slices.Sorted(maps.Keys(families)) {
		members := families[name]
		slices.SortStableFunc(members, func(a, b Index) int { return cmp.Compare(b.Rate, a.Rate) })
		level := members[0].Rate
		for i, x := range members {
			if x.Rate < sameRate*level {
				streams = append(streams, stream{members[:i], level - x.Rate})
				level = x.Rate
			}
		}
		streams = append(streams, stream{members, level})
	}
	return streams
}

func totalRate(streams []stream) (sum float64) {
	for _, s := range streams {
		sum += s.rate
	}
	return sum
}

func scaled(streams []stream, factor float64) []stream {
	for i := range streams {
		streams[i].rate *= factor
	}
	return streams
}

// expressionOf guesses the index expression with which clients search the indices of s: a data stream, a
// wildcard, a list of names or an alias. It prefers an expression that a workload group's rule matches.
func (d *Draft) expressionOf(s stream, tagger *scenario.Tagger) string {
	f := &d.File.Cluster
	var names []string
	for _, x := range s.indices {
		names = append(names, x.Name)
	}
	slices.Sort(names)
	var candidates []string
	if stream := rollingindex.DataStream(names[0]); stream != "" {
		candidates = append(candidates, stream)
	}
	if len(names) > 1 {
		series := rollingindex.Name(names[0])
		candidates = append(candidates, series+"-*", series+"*")
	}
	candidates = slices.DeleteFunc(candidates, func(e string) bool { return !slices.Equal(f.Resolve(e), names) })
	candidates = append(candidates, strings.Join(names, ","))
	direct := len(candidates)
	for alias, indices := range f.Aliases {
		if slices.Equal(indices, names) {
			candidates = append(candidates, alias)
		}
	}
	slices.Sort(candidates[direct:])
	hasGroup := func(e string) bool { return tagger.Group("", nil, e) != "" }
	return candidates[max(0, slices.IndexFunc(candidates, hasGroup))]
}
