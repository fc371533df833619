package coarsetimes

import (
	"cmp"
	"slices"
	"time"
)

// span is what the log tells about one search: it started up to leeway after earliest, and held its permit for
// duration. leeway is 0 if its time is exact.
type span struct {
	earliest, leeway, duration time.Duration
	// shortest is the least that the duration can really be. It is below duration if that is rounded too, or unknown.
	shortest time.Duration
	// second is the beginning of the logged second, which holds either the search's start or its end.
	second time.Duration
	load   int // the position of the search's load in the file
}

// widest lets each search hold its permit from its earliest start to its latest end, as wlmsim size does for its
// worst case. It returns how many searches the limit then throttles, and the most permits that are held. The spans
// must be sorted by their earliest start.
//
// A long search does more harm if it is admitted than the search that seems to keep it out, and the two may really
// have come in the other order. So a long search that finds no permit takes that of the search which ends first.
func widest(spans []span, limit int) (throttled, peak int) {
	var ends []time.Duration // of the searches that hold a permit, sorted
	for _, s := range spans {
		ends = withoutEnded(ends, s.earliest)
		isFull := len(ends) >= limit
		if !isFull || 2*s.duration > s.leeway {
			ends = insertSorted(ends, s.earliest+s.leeway+s.duration)
		}
		if isFull {
			throttled++
			ends = ends[len(ends)-max(0, limit):]
		}
		peak = max(peak, len(ends))
	}
	return throttled, peak
}

// fewestThrottled returns a number of searches that the limit throttles wherever in their seconds they came.
func fewestThrottled(spans []span, limit int) int {
	return max(excessInFlight(spans, limit), excessWork(spans, limit))
}

// excessInFlight looks only at the time in which each search certainly holds its permit, from its latest start to its
// earliest end. If too many of those times overlap, it drops the search that ends last, which drops the fewest.
func excessInFlight(spans []span, limit int) (excess int) {
	certain := slices.DeleteFunc(slices.Clone(spans), func(s span) bool { return s.shortest <= s.leeway })
	slices.SortFunc(certain, func(a, b span) int { return cmp.Compare(a.earliest+a.leeway, b.earliest+b.leeway) })
	var ends []time.Duration
	for _, s := range certain {
		ends = insertSorted(withoutEnded(ends, s.earliest+s.leeway), s.earliest+s.shortest)
		if len(ends) > limit {
			ends = ends[:limit]
			excess++
		}
	}
	return excess
}

// excessWork counts the searches that cannot fit into their second. Of the searches that one permit admits in a
// second, all but one must end before that second does. So at best, each permit takes one long search, and the
// shortest searches share the second.
func excessWork(spans []span, limit int) (excess int) {
	type second struct{ start, length time.Duration }
	durations := map[second][]time.Duration{}
	for _, s := range spans {
		if s.leeway > 0 {
			key := second{s.second, s.leeway}
			durations[key] = append(durations[key], s.shortest)
		}
	}
	for key, all := range durations {
		slices.Sort(all)
		room := time.Duration(limit) * key.length
		for _, d := range all[:max(0, len(all)-limit)] {
			room -= d
			if room < 0 {
				excess++
			}
		}
	}
	return excess
}

func withoutEnded(ends []time.Duration, now time.Duration) []time.Duration {
	ended, _ := slices.BinarySearch(ends, now+1)
	return ends[ended:]
}

func insertSorted(ends []time.Duration, end time.Duration) []time.Duration {
	at, _ := slices.BinarySearch(ends, end)
	return slices.Insert(ends, at, end)
}
