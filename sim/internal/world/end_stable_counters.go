package world

import (
	"maps"

	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/history"
)

// A quietPeriod lets a run read the nodes' counters consistently with the recorded events. The period begins when
// the run last finds the cluster settled, and lasts until recording ends. If no node changes a counter in that
// time, the counters that were read in it match the history. The recorder's mutex guards the fields.
type quietPeriod struct {
	disturbed bool // In this period, a search or a shared permit has begun or ended, or a shard task has ended.

	// These two fields count over the whole history, not only over the quiet period. They reveal that a node has
	// acted, but has not reported the event yet; see [recorder.lacksEvents].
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
		// A node has begun a search. That changes neither unanswered nor openGrants, but must mark the quiet
		// period as disturbed, because the search may have been sent before the period began.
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

// beginQuietPeriod starts a new [quietPeriod], and so forgets all earlier disturbances.
func (r *recorder) beginQuietPeriod() {
	if r.quiet == nil {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.quiet.disturbed = false
}

// showCompletion tells a node's [check.Witness] that a shard task has ended, which can happen long after its
// search has. After the end of the history, the completion is dropped as an event would be, because the node's
// counters have been read by then.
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

// endIfQuiet stops recording like [recorder.end], but does nothing if the [quietPeriod] was disturbed. It reports
// whether recording has stopped.
func (r *recorder) endIfQuiet() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.quiet == nil || !r.quiet.disturbed {
		r.ended = true
	}
	return r.ended
}

// lacksEvents reports whether some events may still be on their way. That is so if a search has no response yet,
// or if an owner counts other shared permits in facts than the recorded grants and releases add up to.
func (r *recorder) lacksEvents(facts finalFacts) bool {
	if r.quiet == nil {
		return false
	}
	counted := facts.sharedPermits()
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.quiet.unanswered > 0 || !maps.Equal(r.quiet.openGrants, counted)
}
