package holders

import (
	"cmp"
	"slices"
	"time"

	"github.com/wlmsim/wlmsim/sim/result"
)

const (
	// These constants decide whether a cause of 429s is reported as intermittent. A break is a gap of at least
	// minBreak between two of the cause's [spans]. Shorter gaps do not count, because even a steady overload has
	// them. Nor does a gap within one span, however long it is. A cause is intermittent if its breaks add up to
	// more than minBreakShare of the time from its first to its last 429.
	minBreakShare = 0.25
	minBreak      = time.Second
)

// span has the times of the first and the last of some 429s or responses, on the scenario's clock.
type span struct{ first, last time.Duration }

// spans has the times of the 429s in a [tally]. A tally that is the sum of others keeps one span for each of them.
// Each of those tallies covers the searches that were sent between two changes of the run, such as faults. So the
// gaps between the spans show when a cause ended and came back.
type spans []span

// include widens the span so that it contains a time. It is only for a tally that is not a sum of others, and so
// has at most one span.
func (s *spans) include(at time.Duration) {
	if len(*s) == 0 {
		*s = spans{{at, at}}
	}
	only := &(*s)[0]
	only.first, only.last = min(only.first, at), max(only.last, at)
}

// whole returns the span that covers all of s. breaks is the sum of the gaps between the spans that last at least
// [minBreak]. s must not be empty.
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

// setTimes sets the fields of an explanation that say when its 429s came.
func (s spans) setTimes(e *result.Explanation) {
	whole, breaks := s.whole()
	e.First, e.Last = new(whole.first.Seconds()), new(whole.last.Seconds())
	e.Intermittent = breaks.Seconds() > minBreakShare*(whole.last-whole.first).Seconds()
}
