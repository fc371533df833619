package searchlog

import (
	"cmp"
	"slices"
	"strings"
	"time"
)

// minForStatistics is the number of searches from which a pattern in their times is unlikely to be chance.
const minForStatistics = 40

// hasDurationAsTime reports whether the time is a respelled field such as timeMs that seems to hold durations
// instead. Its numbers are then mostly below a minute, and neither rise nor fall through the file. If another field
// has durations, the numbers must also follow those, as a client's measurement follows the server's took.
func (r *reader) hasDurationAsTime() bool {
	f := r.used[timeField]
	mayNameDuration := f.isRespelled() && strings.HasPrefix(f.respelling, "time_") && f.unit != ""
	if !mayNameDuration {
		return false
	}

	searches := WithoutDropped(slices.Clone(r.Searches))
	if mostStartAfter(searches, time.Minute) {
		return false
	}

	// Starts that are listed in the order of their ends go up and down between neighbours, but rise over a distance.
	isLong := len(searches) >= minForStatistics
	isOrdered := shareAgainstTrend(searches, 1) <= 0.25
	hasTrend := isLong && shareAgainstTrend(searches, len(searches)/2) <= 0.05
	if isOrdered || hasTrend {
		return false
	}

	hasDurations := r.used[durationField] != nil || r.used[takesField] != nil
	return !hasDurations || (isLong && startsFollowDurations(searches))
}

func mostStartAfter(searches []Search, offset time.Duration) bool {
	later := 0
	for i := range searches {
		if searches[i].Start > offset {
			later++
		}
	}
	return later > len(searches)/2
}

// shareAgainstTrend compares the start of each search with the start that is distance positions earlier. It returns
// the share of the changes that go in the rarer direction: 0 for sorted starts, and about 0.5 for random ones.
func shareAgainstTrend(searches []Search, distance int) float64 {
	rises, falls := 0, 0
	for i := distance; i < len(searches); i++ {
		switch change := searches[i].Start - searches[i-distance].Start; {
		case change > 0:
			rises++
		case change < 0:
			falls++
		}
	}
	return float64(min(rises, falls)) / float64(max(1, rises+falls))
}

// startsFollowDurations reports whether the start and the duration nearly always change in the same direction from
// one search to the next. Real starts do that half of the time.
func startsFollowDurations(searches []Search) bool {
	same := 0
	for i := 1; i < len(searches); i++ {
		a, b := &searches[i-1], &searches[i]
		if cmp.Compare(a.Start, b.Start)*cmp.Compare(a.Duration, b.Duration) > 0 {
			same++
		}
	}
	return same > len(searches)*3/4
}
