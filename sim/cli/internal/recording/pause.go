package recording

import (
	"cmp"
	"slices"
	"time"
)

// backlogTime is how long a node may need after a pause to read the requests that have waited in its sockets.
const backlogTime = 100 * time.Millisecond

// correctForPause corrects the times of the searches that a paused node saw too late: when they arrived, and when
// their clients gave up. searches must be sorted by time, and stays sorted.
//
// The searches that the node saw right after the pause had really arrived during the pause. This backlog found the
// permits still held by the searches from before the pause. A simulated node releases those permits within
// microseconds of resuming, so the backlog would come too late at its recorded times. The replay therefore starts
// to send it half a network latency before the pause ends.
func correctForPause(searches []search, pause *event) {
	backlogEnd, next := pause.to+backlogTime, pause.to-replayLatency/2
	for i := range searches {
		s := &searches[i]
		if s.at >= backlogEnd {
			break
		}
		if s.node != pause.node || s.to < pause.to {
			continue
		}

		if s.at >= pause.to {
			s.at = next
			next += burstInterval
		} else if s.response.Disconnected && s.from+s.gaveUpAfter < pause.to+backlogTime {
			// The client disconnected at an unknown time during the pause, so assume the middle of the time for
			// which the search was paused.
			middle := (max(s.from, pause.from) + pause.to) / 2
			s.gaveUpAfter = min(s.gaveUpAfter, middle-s.from)
		}
		if !s.response.Throttled {
			backlogEnd = min(backlogEnd, s.to)
		}
	}
	sortByTime(searches)
}

func sortByTime(searches []search) {
	slices.SortStableFunc(searches, func(a, b search) int { return cmp.Compare(a.at, b.at) })
}
