package recording

import (
	"cmp"
	"slices"
	"time"
)

// backlogTime is how long a node may need after a pause to read what has waited in its sockets.
const backlogTime = 100 * time.Millisecond

// correctForPause corrects the times that a paused node could not measure, in searches that are sorted by time.
//
// The first searches after the pause had arrived during it, so the searches before it still held their permits. A
// simulated node releases those within microseconds, so the replay starts to send that backlog just before the
// pause ends, by less than one network latency.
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
			// The client left at an unknown time of the pause.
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
