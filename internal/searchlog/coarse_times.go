package searchlog

import (
	"maps"
	"slices"
	"time"

	"github.com/wlmsim/wlmsim/internal/splitmix"
)

// spreadCoarseTimes moves each search whose time was truncated to a second or a minute to a random moment within
// that interval. Otherwise all searches of the interval would arrive as one burst. If the log also has finer
// times, the whole seconds are spread only if over a third of all times were written without a fraction.
func (r *reader) spreadCoarseTimes() {
	if r.options.KeepTimes || r.clock.offsets || r.IsTrace {
		return
	}

	interval := time.Minute
	distinct := map[time.Duration]int{} // the number of searches at each round time
	// The random seed is computed from the searches, so that the logs of different nodes get different random
	// times.
	var seed uint64
	coarse := 0
	for i := range r.Searches {
		s := &r.Searches[i]
		if s.Start%time.Second != 0 {
			continue
		}
		coarse++
		if s.Start%time.Minute != 0 {
			interval = time.Second
		}
		distinct[s.Start]++
		seed += uint64(s.Start + s.Duration)
	}

	// This many different round times cannot be chance. They were truncated, even if they are written with a
	// fraction, as in 12:00:01.000.
	const beyondChance = 20
	few := len(distinct) < beyondChance
	precise := coarse < len(r.Searches) && r.clock.wholeDates <= len(r.Searches)/3
	isSparse := len(distinct) == coarse // No two searches share a time.
	roundByChance := few && (r.clock.fractions || (r.clock.fineUnit && isSparse))
	if coarse == 0 || precise || roundByChance {
		return
	}
	if few && !r.clock.minutes {
		interval = time.Second
	}
	// In a trace, a date is the exact start of a search. A person or a script writes a few dates, separate bursts, or
	// bursts of one size. Only the steady and uneven stream of a log is spread.
	isEven := func() bool { return len(slices.Compact(slices.Collect(maps.Values(distinct)))) == 1 }
	if r.HasTraceColumns && (few || InBursts(distinct, interval) || isEven()) {
		return
	}

	r.Spread = interval
	if isSparse {
		return // There is no false burst to spread, although the times are inexact.
	}
	random := splitmix.Root(seed).Source()
	for i := range r.Searches {
		if s := &r.Searches[i]; s.Start%time.Second == 0 {
			s.Start += time.Duration(random.Float() * float64(interval)).Truncate(time.Microsecond)
		}
	}
}

// InBursts reports whether rounded times show bursts instead of a steady stream. searches has the number of searches
// at each time, and interval is the unit to which the times are rounded, such as a second.
//
// A search counts as part of a burst if it shares its second with another search, and the second before or after is
// empty. With random arrivals at any rate, that holds for at most two fifths of the searches.
func InBursts(searches map[time.Duration]int, interval time.Duration) bool {
	all, inBursts := 0, 0
	for at, n := range searches {
		all += n
		if n > 1 && (searches[at-interval] == 0 || searches[at+interval] == 0) {
			inBursts += n
		}
	}
	return 3*inBursts > 2*all
}
