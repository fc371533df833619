package survey

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/wlmsim/wlmsim/sim/scenario"
)

// stream is searches of one set of indices. Counters only say how often each index is searched,
// so several sets of streams can explain them; the coordinators' total decides.
type stream struct {
	indices []Index // busiest first
	rate    float64
}

// sameRate is the ratio above which two rates count as equal.
const sameRate = 0.92

// streams interpolates between three explanations, from the most searches to the fewest: each
// index is searched alone, with the others of its series, or with all others.
func (c *Cluster) streams() []stream {
	alone := nestedStreams(c.Indices, func(name string) string { return name })
	bySeries := nestedStreams(c.Indices, seriesOf)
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

// nestedStreams assumes that a search of an index also covers the busier ones of its family,
// as a search of last week covers today.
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

// expressionOf returns how clients most likely name a stream's indices: in a way that a rule
// matches, if there is one.
func (d *Draft) expressionOf(s stream, tagger *scenario.Tagger) string {
	f := &d.File.Cluster
	var names []string
	for _, x := range s.indices {
		names = append(names, x.Name)
	}
	slices.Sort(names)
	var candidates []string
	if stream := dataStreamOf(names[0]); stream != "" {
		candidates = append(candidates, stream)
	}
	if len(names) > 1 {
		series := seriesOf(names[0])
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
	return candidates[max(0, slices.IndexFunc(candidates, func(e string) bool { return tagger.Group("", nil, e) != "" }))]
}
