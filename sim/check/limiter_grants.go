package check

import (
	"math"
	"time"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/probe"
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
	model *model
	// clock counts the observed events. Unlike their timestamps, it gives all events a strict order.
	clock   uint64
	nodes   map[incarnation]*visibleStates
	waiting map[limiterCaller]*limiterWait
	// holders has the grants of each bucket that are certainly in use, by the name of their search.
	holders map[bucket]map[string][]limiterGrant
}

// visibleStates is the range of a node's cluster states that its limiter can know of, either from a search that
// requests a permit or as a cluster state listener. The range begins with the state first, and ends with the
// version newest. first is nil if the node has no [Witness].
type visibleStates struct {
	first  *version
	newest uint64

	// notified is the latest version that all listeners have seen, and notifiedAt is when they had seen it.
	// notifiedEarlier is the latest version that they had seen before that timestamp.
	notified, notifiedEarlier uint64
	notifiedAt                time.Duration
}

// oldestInForce returns the oldest cluster state version whose limit may justify a grant that is reported now. That
// is normally the latest version that the node's listeners have seen. But the event of a grant comes shortly after
// the grant itself. So if the listeners have seen a new version at this very timestamp, the result is the version
// that they had seen before.
func (s *visibleStates) oldestInForce(now time.Duration) uint64 {
	if now > s.notifiedAt {
		return s.notified
	}
	return s.notifiedEarlier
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

// limiterGrant is a permit that the limiter has granted. requested and acquired are the values of
// [limiterGrants.clock] between which the grant happened.
type limiterGrant struct {
	requested, acquired uint64
	limit               int
}

func newLimiterGrants(m *model) *limiterGrants {
	return &limiterGrants{
		model:   m,
		nodes:   map[incarnation]*visibleStates{},
		waiting: map[limiterCaller]*limiterWait{},
		holders: map[bucket]map[string][]limiterGrant{},
	}
}

// observe must see every event before [limiterGrants.add] does.
func (l *limiterGrants) observe(e *history.Event) {
	l.clock++
	switch probe.Step(e.Kind) {
	case probe.ApplierPublished, probe.CoordinatorRead:
		l.seeState(incarnationOf(e), e.Version)
	case probe.ApplierNotified:
		states := entry(l.nodes, incarnationOf(e))
		states.notifiedEarlier = states.oldestInForce(e.At)
		states.notified, states.notifiedAt = e.Version, e.At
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

func (l *limiterGrants) seeState(node incarnation, number uint64) {
	states := entry(l.nodes, node)
	states.newest = max(states.newest, number)
	if states.first != nil {
		return
	}

	l.model.mu.Lock()
	defer l.model.mu.Unlock()
	if w := l.model.nodes[node]; w != nil {
		states.first = w.published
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

// add records the grant of a [probe.Acquired] event, and returns the limit that applies to it.
func (l *limiterGrants) add(e *history.Event) (limit int) {
	b := bucket{incarnationOf(e), e.Bucket}
	if l.holders[b] == nil {
		l.holders[b] = map[string][]limiterGrant{}
	}
	grant := limiterGrant{requested: l.endWait(e), acquired: l.clock, limit: l.highestLimit(e)}
	l.holders[b][e.Search] = append(l.holders[b][e.Search], grant)
	return grant.limit
}

// highestLimit returns the limit against which the grant in e is judged. That is the limit which the search has
// read, unless a newer cluster state with a higher limit was in force at the grant. A limiter is allowed to admit a
// waiting search because the limit has since been raised or removed.
func (l *limiterGrants) highestLimit(e *history.Event) int {
	states := entry(l.nodes, incarnationOf(e))
	if states.first == nil || states.newest <= e.Version {
		return e.Limit
	}

	l.model.mu.Lock()
	defer l.model.mu.Unlock()
	highest := e.Limit
	oldest := max(e.Version+1, states.oldestInForce(e.At))
	for v := states.first.advance(oldest); v != nil && v.Version() <= states.newest; v = v.next {
		highest = max(highest, bucketLimit(v.State, e.Group))
	}
	return highest
}

// lowestLimit returns the limit against which the denial in e is judged. That is the limit which the search has
// read, unless a later cluster state up to the version newest has a lower one, which a limiter is allowed to use.
func (l *limiterGrants) lowestLimit(e *history.Event, newest uint64) int {
	states := entry(l.nodes, incarnationOf(e))
	if states.first == nil || newest <= e.Version {
		return e.Limit
	}

	l.model.mu.Lock()
	defer l.model.mu.Unlock()
	lowest := e.Limit
	for v := states.first.advance(e.Version + 1); v != nil && v.Version() <= newest; v = v.next {
		lowest = min(lowest, bucketLimit(v.State, e.Group))
	}
	return lowest
}

// bucketLimit returns the node_limit of a group, or the largest int if the group is not throttled at all.
func bucketLimit(s *cluster.State, groupID string) int {
	g := s.Group(groupID)
	if g == nil || s.Mode() != cluster.Enabled {
		return math.MaxInt
	}
	if node, shared := g.Throttling.Limits(); node > 0 || shared > 0 {
		return node
	}
	return math.MaxInt
}

// heldUnder returns how many permits a bucket certainly held just after its latest grant under a low limit, which
// means a limit no higher than the argument. It counts all grants under a low limit. It counts a grant under a
// higher limit only if that grant was complete before the last request under a low limit began.
//
// For example, search a gets a permit with a limit of 2, and b gets one with a limit of 1. If a had its permit
// before b's request, the result for limit 1 is 2, which is a violation. If the requests overlapped, b may have
// been first, so the result is 1.
func (l *limiterGrants) heldUnder(b bucket, limit int) (held int) {
	var lastRequest uint64
	for _, grants := range l.holders[b] {
		for _, g := range grants {
			if g.limit <= limit {
				lastRequest = max(lastRequest, g.requested)
			}
		}
	}

	for _, grants := range l.holders[b] {
		for _, g := range grants {
			if g.limit <= limit || g.acquired < lastRequest {
				held++
			}
		}
	}
	return held
}
