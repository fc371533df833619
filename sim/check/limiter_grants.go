package check

import (
	"iter"

	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/sim/check/limiterjudge"
	"github.com/wlmsim/wlmsim/sim/history"
)

// limiterGrants follows the permits that a test's own [wlm.Limiter] grants, to find a permit that was granted
// although its bucket was full. The exact moment of a grant is unknown: it lies between the events
// [probe.AcquireBegin] and [probe.Acquired]. So the check reports a violation only if a limit is exceeded in every
// order of the grants that fits those events.
//
// A wrapper around the limiter could count the permits exactly, but would need a lock. That lock would serialize
// the limiter's calls, and so could hide its data races from the race detector.
type limiterGrants struct {
	judges
	// clock counts the observed events. Unlike their timestamps, it gives all events a strict order.
	clock   uint64
	waiting map[limiterCaller]*limiterWait
	// holders has the grants of each bucket that are certainly in use, by the name of their search.
	holders map[bucket]map[string][]limiterjudge.Grant
}

// limiterCaller identifies the searches of one name on one process of a node.
type limiterCaller struct {
	incarnation
	search string
}

// limiterWait counts the searches with one name that are waiting for the limiter's decision. They cannot be told
// apart, so all of them count as waiting since the first of them began.
type limiterWait struct {
	searches int
	since    uint64
}

func newLimiterGrants(m *model) *limiterGrants {
	return &limiterGrants{
		judges:  newJudges(m),
		waiting: map[limiterCaller]*limiterWait{},
		holders: map[bucket]map[string][]limiterjudge.Grant{},
	}
}

// observe must see every event before [limiterGrants.add] does.
func (l *limiterGrants) observe(e *history.Event) {
	l.clock++
	switch probe.Step(e.Kind) {
	case probe.ApplierPublished, probe.ApplierNotified, probe.CoordinatorRead:
		l.seeState(e, e.At)
	case probe.AcquireBegin:
		wait := entry(l.waiting, limiterCaller{incarnationOf(e), e.Search})
		if wait.searches == 0 {
			wait.since = l.clock
		}
		wait.searches++
	case probe.Rejected, probe.Observed:
		l.endWait(e)
	case probe.Merged, probe.Released:
		b := bucket{incarnationOf(e), e.Bucket}
		delete(l.holders[b], e.Search)
		if len(l.holders[b]) == 0 {
			delete(l.holders, b)
		}
	}
}

// endWait records that the throttle has decided on a search. It returns the earliest value of [limiterGrants.clock]
// at which that search can have requested its permit.
func (l *limiterGrants) endWait(e *history.Event) (since uint64) {
	caller := limiterCaller{incarnationOf(e), e.Search}
	wait := entry(l.waiting, caller)
	wait.searches--
	if wait.searches <= 0 {
		delete(l.waiting, caller)
	}
	return wait.since
}

// add records and returns the grant of a [probe.Acquired] event.
func (l *limiterGrants) add(e *history.Event) limiterjudge.Grant {
	b := bucket{incarnationOf(e), e.Bucket}
	if l.holders[b] == nil {
		l.holders[b] = map[string][]limiterjudge.Grant{}
	}
	n := entry(l.nodes, incarnationOf(e))
	call := limiterjudge.Call{Group: e.Group, Limit: e.Limit, Read: e.Version, Returned: e.At}
	grant := limiterjudge.Grant{Requested: l.endWait(e), Acquired: l.clock, Asked: e.Limit, Limit: n.HighestLimit(call, n.newest)}
	l.holders[b][e.Search] = append(l.holders[b][e.Search], grant)
	return grant
}

// overfull judges the grant that [limiterGrants.add] has just returned for e; see [limiterjudge.Judge.Overfull].
func (l *limiterGrants) overfull(e *history.Event, latest limiterjudge.Grant) (held, limit int, overfull bool) {
	return entry(l.nodes, incarnationOf(e)).Overfull(latest, l.holdersOf(bucket{incarnationOf(e), e.Bucket}))
}

func (l *limiterGrants) holdersOf(b bucket) iter.Seq[limiterjudge.Grant] {
	return func(yield func(limiterjudge.Grant) bool) {
		for _, grants := range l.holders[b] {
			for _, g := range grants {
				if !yield(g) {
					return
				}
			}
		}
	}
}
