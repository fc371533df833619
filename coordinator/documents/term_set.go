package documents

import (
	"slices"
	"sort"
)

// termRange has the terms from low to high, inclusive. The two are equal except for a partial date.
type termRange struct{ low, high any }

// termSet has the values of a terms query, sorted so that a binary search can find a term among thousands.
//
// The integers have a list of their own. A query on a long field can mix them with floating-point numbers, and such a
// mix has no order: two integers above 2^53 can both equal one floating-point number.
type termSet struct{ integers, others []termRange }

func newTermSet(ranges []termRange) *termSet {
	s := &termSet{}
	for _, r := range ranges {
		if _, isInteger := r.low.(int64); isInteger {
			s.integers = append(s.integers, r)
		} else {
			s.others = append(s.others, r)
		}
	}
	sortRanges(s.integers)
	sortRanges(s.others)
	return s
}

// sortRanges sorts ranges by their lower ends. It also extends each to the end of any range that contains it, as a
// month contains a day. Only the last range that begins at or before a term then needs to be looked at.
func sortRanges(ranges []termRange) {
	slices.SortFunc(ranges, func(a, b termRange) int { return compareTerms(a.low, b.low) })
	for i := 1; i < len(ranges); i++ {
		if compareTerms(ranges[i].high, ranges[i-1].high) < 0 {
			ranges[i].high = ranges[i-1].high
		}
	}
}

func (s *termSet) contains(term any) bool {
	return rangesContain(s.integers, term) || rangesContain(s.others, term)
}

func rangesContain(sorted []termRange, term any) bool {
	begun := sort.Search(len(sorted), func(i int) bool { return compareTerms(term, sorted[i].low) < 0 })
	return begun > 0 && compareTerms(term, sorted[begun-1].high) <= 0
}
