package limiterjudge

import (
	"iter"
	"slices"
)

// Grant is a permit that the limiter has granted. The exact moment of a grant is unknown: it lies between Requested
// and Acquired, which are places in any strict order of the node's events.
type Grant struct {
	Requested, Acquired uint64
	// Asked is the limit that was passed to Acquire, and Limit is the result of [Judge.HighestLimit].
	Asked, Limit int
}

// HighestLimit returns the limit against which the grant of a call is judged. That is the call's own limit, unless a
// newer cluster state with a higher limit was in force at the grant. A limiter may admit a waiting search because
// the limit has since been raised or removed. newest is the latest version that was published before the return.
//
// A state is in force until the listeners have seen the next one. That includes the instant in which they see it,
// because a call returns shortly after its grant.
func (j *Judge) HighestLimit(c Call, newest uint64) int {
	highest := c.Limit
	for i, first := j.after(newest)-1, j.after(c.Read); i >= first; i-- {
		highest = max(highest, LimitOf(j.updates[i].state, c.Group))
		if j.updates[i].notified+j.lateness() < c.Returned {
			break
		}
	}
	return highest
}

// Overfull judges the latest grant of a bucket. holders yields the grants that are certainly in use, including the
// latest. If they cannot have been granted in any order, Overfull returns the limit that they exceed, and how many
// permits count against that limit.
//
// The grants also show whether the limiter gives a raised limit to its waiters. A [Judge.Lenient] judge needs to know
// that, so pass it all grants before the first question about a denial or a wait.
func (j *Judge) Overfull(latest Grant, holders iter.Seq[Grant]) (held, limit int, overfull bool) {
	limits, askedNoMore := []int{latest.Limit}, 0
	for g := range holders {
		if g.Limit > latest.Limit && !slices.Contains(limits, g.Limit) {
			limits = append(limits, g.Limit)
		}
		if g.Asked <= latest.Asked {
			askedNoMore++
		}
	}
	j.raisesWaiters = j.raisesWaiters || askedNoMore > latest.Asked

	slices.Sort(limits)
	for _, limit := range limits {
		if held := heldUnder(holders, limit); held > limit {
			return held, limit, true
		}
	}
	return 0, 0, false
}

// heldUnder returns how many permits a bucket certainly held just after its latest grant under a low limit, which
// means a limit no higher than the argument. It counts all grants under a low limit. It counts a grant under a
// higher limit only if that grant was complete before the last request under a low limit began.
//
// For example, search a gets a permit with a limit of 2, and b gets one with a limit of 1. If a had its permit
// before b's request, the result for limit 1 is 2, which is a violation. If the requests overlapped, b may have
// been first, so the result is 1.
func heldUnder(holders iter.Seq[Grant], limit int) (held int) {
	var lastRequest uint64
	for g := range holders {
		if g.Limit <= limit {
			lastRequest = max(lastRequest, g.Requested)
		}
	}
	for g := range holders {
		if g.Limit <= limit || g.Acquired < lastRequest {
			held++
		}
	}
	return held
}
