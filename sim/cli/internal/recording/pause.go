package recording

import (
	"cmp"
	"slices"
	"time"
)

// backlogTime is how long a node may need after a pause to read what has waited in its sockets.
const backlogTime = 100 * time.Millisecond

// backdate corrects the times that a paused node could not measure, in searches that are sorted by time.
//
// The first searches after the pause had arrived during it, so they met the permits of the searches before it. A
// simulated node releases those within microseconds, so the replay sends that backlog as the pause ends.
func backdate(searches []search, pause *event) {
	backlogEnd, next := pause.to+backlogTime, pause.to-loopback/2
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
		} else if s.response.Disconnected && s.from+s.patience < pause.to+backlogTime {
			// The client left at an unknown time of the pause.
			middle := (max(s.from, pause.from) + pause.to) / 2
			s.patience = min(s.patience, middle-s.from)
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
