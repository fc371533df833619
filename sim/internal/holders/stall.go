package holders

import (
	"slices"
	"time"

	"github.com/wlmsim/wlmsim/sim/result"
)

// stall is the latest abnormal wait of a search, and the times between which it is known to have lasted.
type stall struct {
	finding
	first, last time.Time
}

// followedBy returns the stall to remember after another one. A brief pause must not erase a long one.
func (s stall) followedBy(next stall) stall {
	if s.last.Sub(s.first) > next.last.Sub(next.first) {
		return s
	}
	return next
}

// explain returns the wait to which a permit is attributed, given what an inspection has just found.
//
// That is normally the finding itself. But just after a fault, its victims still hold their permits: a
// search that waited 25 s for a paused node is then doing its last few milliseconds of ordinary work,
// queues behind the other victims, or waits for a retransmission over a link that has healed. It stays
// attributed to the earlier wait, as long as that accounts for most of its age.
func (p *permit) explain(found finding, now time.Time) finding {
	previous := &p.stall
	ordinary := found.kind == result.WaitWork || found.kind == result.WaitRemote
	aftermath := ordinary || found.reason == reason{kind: result.WaitQueue}
	unexplained := found.reason == reason{kind: result.WaitSilent}
	age := now.Sub(p.since)
	if previous.kind == result.WaitBacklog { // The search waited before it had the permit.
		age = now.Sub(previous.first)
	}
	mostlyStalled := 2*previous.last.Sub(previous.first) > age
	switch {
	case found.reason == previous.reason:
		previous.finding, previous.last = found, now
	case unexplained && previous.kind == result.WaitSilent:
		previous.last = now
	case aftermath && mostlyStalled:
		// The earlier wait remains the explanation.
	case ordinary:
		return found
	default:
		*previous = stall{found, now, now}
	}
	return previous.finding
}

// creditPerAttempt bounds the work of [Tracker.Resuming]. Each attempt earns this much credit, and a look
// at the attempts in flight costs their number. Without credit it is skipped, or else a pause that is repeated
// thousands of times beside thousands of hanging searches would take quadratic time.
const creditPerAttempt = 32

// Resuming must be called just before the end of a pause or a hold. The fault has made searches wait as
// described, since the given time. Resuming records which of the searches that the node coordinates are
// stalled by it, because their 429s only come afterwards: a paused coordinator throttles nothing until it
// resumes, and by then every search looks like ordinary work.
func (t *Tracker) Resuming(fault Wait, since time.Time) {
	if t == nil {
		return
	}
	i, attempts := t.beginLook(fault.Node)
	if len(attempts) == 0 {
		return
	}
	view := t.config.Cluster()
	i.findWaits(view)
	// A pause keeps all of the node's attempts waiting, and a hold only those that have reached its step.
	if fault.Kind == result.WaitHold {
		attempts = requestsHeldAt(fault, view)
	}
	var cause, backlog finding
	cause.add(fault)
	backlog.add(Wait{Kind: result.WaitBacklog, Detail: fault.Detail, Node: fault.Node})

	t.mu.Lock()
	defer t.mu.Unlock()
	for _, s := range i.subjects {
		if s.found.reason == cause.reason && slices.Contains(s.found.nodes, fault.Node) {
			s.stall = s.stall.followedBy(stall{cause, later(since, s.since), i.now})
		}
	}
	for _, id := range attempts {
		if attempt := t.attempts[id]; attempt.Coordinator == fault.Node {
			attempt.backlog = &stall{backlog, attempt.since, i.now}
			t.attempts[id] = attempt
		}
	}
}

// beginLook returns an inspection of the permits of a coordinator's searches, and the IDs of its
// attempts. It spends credit, and returns no attempts if none is left; see [creditPerAttempt].
func (t *Tracker) beginLook(node string) (i *inspection, attempts []string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.credit <= 0 {
		return nil, nil
	}
	t.credit -= len(t.attempts)
	i = &inspection{now: time.Now()}
	for _, b := range t.buckets {
		t.addSubjectsLocked(i, b.shares)
	}
	i.subjects = slices.DeleteFunc(i.subjects, func(s subject) bool { return s.search.coordinator != node })
	for id, attempt := range t.attempts {
		if attempt.Coordinator == node {
			attempts = append(attempts, id)
		}
	}
	return i, attempts
}

// requestsHeldAt returns the IDs of the requests that have a search at a hold.
func requestsHeldAt(hold Wait, view Cluster) (ids []string) {
	view.Waits(nil, func(search string, wait func(coordinator string) Wait) {
		if wait(hold.Node) == hold {
			ids = append(ids, requestOf(search))
		}
	})
	return ids
}

func later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}
