package world

import (
	"maps"

	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/history"
)

// A quietPeriod lasts from the last look at a settled cluster to the end of the history. If no node changes a counter
// in that time, the counters that were read in it match the history. The recorder's mutex guards it.
type quietPeriod struct {
	disturbed bool // In this period, a search or a shared permit has begun or ended, or a shard task has ended.

	// These two cover the whole history. They show that a disturbance has yet to be reported.
	unanswered int                // searches that were sent and have no response
	openGrants map[ownedGroup]int // shared permits that were granted and not freed; no entry is 0
}

// ownedGroup identifies the shared permits that one instance of a node has granted for one group.
type ownedGroup struct {
	owner       string
	incarnation int
	group       string
}

func (q *quietPeriod) observe(e *history.Event) {
	if q == nil {
		return
	}
	switch probe.Step(e.Kind) {
	case history.RequestSent:
		q.unanswered++
	case probe.CoordinatorRead:
		// This changes no count, but disturbs the period: the search may have been sent before it.
	case history.RequestAnswered:
		q.unanswered--
	case probe.SharedGrant:
		q.countGrant(e, 1)
	case probe.SharedReturn:
		q.countGrant(e, -1)
	default:
		return
	}
	q.disturbed = true
}

func (q *quietPeriod) countGrant(e *history.Event, change int) {
	key := ownedGroup{e.Node, e.Incarnation, e.Group}
	q.openGrants[key] += change
	if q.openGrants[key] == 0 {
		delete(q.openGrants, key)
	}
}

// beginQuietPeriod forgets all earlier disturbances.
func (r *recorder) beginQuietPeriod() {
	if r.quiet == nil {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.quiet.disturbed = false
}

// showCompletion tells a node's witness that a shard task has ended, which it can do long after its search. Like an
// event, that is dropped after the end of the history, when the node's counters have been read.
func (r *recorder) showCompletion(witness *check.Witness, group string) {
	if r.quiet == nil {
		witness.ShardCompleted(group)
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if !r.ended {
		r.quiet.disturbed = true
		witness.ShardCompleted(group)
	}
}

// endIfQuiet is like [recorder.end], but does nothing if the quiet period was disturbed. It reports whether the
// history has ended.
func (r *recorder) endIfQuiet() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.quiet == nil || !r.quiet.disturbed {
		r.ended = true
	}
	return r.ended
}

// lacksEvents reports whether a search has no response, or the history does not explain an owner's count of permits.
func (r *recorder) lacksEvents(facts finalFacts) bool {
	if r.quiet == nil {
		return false
	}
	counted := facts.sharedPermits()
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.quiet.unanswered > 0 || !maps.Equal(r.quiet.openGrants, counted)
}
