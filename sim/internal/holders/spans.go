package holders

import (
	"cmp"
	"slices"
	"time"

	"github.com/wlmsim/wlmsim/sim/result"
)

const (
	// A cause is intermittent if its breaks add up to more than minBreakShare of the time from its first to its
	// last 429. A gap below minBreak is no break, because even a steady overload has such gaps.
	minBreakShare = 0.25
	minBreak      = time.Second
)

// span has the first and the last of some times of the file.
type span struct{ first, last time.Duration }

// spans has one span for each tally that went into a sum. A tally covers the searches that were sent between two
// changes of the run, so the gaps between the spans show when a cause ended and came back.
type spans []span

// include adds a time to the only span of a single tally.
func (s *spans) include(at time.Duration) {
	if len(*s) == 0 {
		*s = spans{{at, at}}
	}
	only := &(*s)[0]
	only.first, only.last = min(only.first, at), max(only.last, at)
}

// whole returns the span that covers all others, and the sum of the breaks in it. There must be a span.
func (s spans) whole() (whole span, breaks time.Duration) {
	sorted := slices.SortedFunc(slices.Values(s), func(a, b span) int { return cmp.Compare(a.first, b.first) })
	whole = sorted[0]
	for _, next := range sorted[1:] {
		if gap := next.first - whole.last; gap >= minBreak {
			breaks += gap
		}
		whole.last = max(whole.last, next.last)
	}
	return whole, breaks
}

// date sets the fields of an explanation that say when its 429s came.
func (s spans) date(e *result.Explanation) {
	whole, breaks := s.whole()
	e.First, e.Last = new(whole.first.Seconds()), new(whole.last.Seconds())
	e.Intermittent = breaks.Seconds() > minBreakShare*(whole.last-whole.first).Seconds()
}
