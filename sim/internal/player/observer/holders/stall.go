package holders

import (
	"slices"
	"time"

	"github.com/wlmsim/wlmsim/sim/internal/searchname"
	"github.com/wlmsim/wlmsim/sim/result"
)

// stall is the wait, other than ordinary work, that a search is known to have had. Each permit remembers one
// stall, so that a 429 just after a fault can still be blamed on that fault; see [permit.explain].
type stall struct {
	finding
	// first and last are the first and the last time at which the search was seen in this wait. lasted is how long
	// it is known to have waited in between. That can be far less than last minus first, as when a slow link
	// delays a request, and much later its response.
	first, last time.Time
	lasted      time.Duration
	// notBefore is the earliest time at which the wait can have begun, or zero if that is unknown.
	notBefore time.Time
}

// stallBetween returns a stall that has lasted for all the time from first to last.
func stallBetween(f finding, first, last time.Time) stall {
	return stall{finding: f, first: first, last: last, lasted: last.Sub(first)}
}

// extend records that an [inspection] at the time now has found the search in the same wait again. before is the
// time of the previous inspection. The time between the two counts as waiting only if the previous inspection found
// this wait too.
func (s *stall) extend(before, now time.Time) {
	if !s.last.Before(before) {
		s.lasted += now.Sub(s.last)
	}
	s.last = now
}

// isMinor reports whether the [stall] is due to a fault that accounts for only a small part of a permit's age,
// which is how long the permit has been held. There are two such cases:
//
//   - The fault can delay a request only briefly, and the search was seen waiting only briefly. The second
//     condition is needed because a search of many shards can meet a brief delay many times.
//   - The permit is being released, and the wait began only just before the release.
func (s *stall) isMinor(age time.Duration, now time.Time, stillHeld bool) bool {
	short := s.maxDelay > 0 && isSmallPart(max(s.maxDelay, s.lasted), age)
	late := !stillHeld && isSmallPart(now.Sub(s.notBefore), age)
	return s.isBlocked() && (short || late)
}

func isSmallPart(part, whole time.Duration) bool { return float64(part) < notable*float64(whole) }

// followedBy chooses which stall to remember if next comes after s. It returns the longer one, so that a brief
// pause does not erase a long one.
func (s stall) followedBy(next stall) stall {
	if s.lasted > next.lasted {
		return s
	}
	return next
}

// explain returns the wait to which a permit is attributed, given what an inspection has just found.
//
// That is normally found itself. But just after a fault, the searches that it delayed still hold their permits. A
// search that waited 25 s for a paused node is then doing its last few milliseconds of ordinary work, or queues
// behind the other delayed searches, or waits for a retransmission over a link that has healed. Its permit stays
// attributed to the earlier wait, as long as that wait accounts for most of the permit's age. During that time, a
// new fault replaces the earlier wait only if the new fault can account for more than a small part of that age.
func (p *permit) explain(found finding, now time.Time) finding {
	previous := &p.stall
	ordinary := found.kind == result.WaitWork || found.kind == result.WaitRemote
	aftermath := ordinary || found.reason == reason{kind: result.WaitQueue}
	unexplained := found.reason == reason{kind: result.WaitSilent}
	age := now.Sub(p.since)
	// The search piled up on its coordinator before it had the permit, so count its age from the start of that
	// wait.
	if previous.kind == result.WaitBacklog {
		age = now.Sub(previous.first)
	}

	before := p.inspected
	p.inspected = now
	if ordinary {
		p.working = now
	}

	next := stall{finding: found, first: now, last: now, notBefore: p.working}
	minor := next.isMinor(age, now, true) || found.isBlocked() && isSmallPart(age-previous.lasted, age)
	mostlyStalled := 2*previous.lasted > age
	switch {
	case found.reason == previous.reason:
		previous.finding = found
		previous.extend(before, now)
	case unexplained && previous.kind == result.WaitSilent:
		previous.extend(before, now)
	case (aftermath || minor) && mostlyStalled:
		// Keep attributing the permit to the earlier wait, which accounts for most of its age.
	case ordinary:
		return found
	default:
		*previous = next
	}
	return previous.finding
}

// creditPerAttempt bounds the work of [Tracker.Resuming]. Each new attempt adds this much to [Tracker.credit], and
// each call of Resuming subtracts the number of attempts in flight. Resuming does nothing while the credit is used
// up. Otherwise a pause that is repeated thousands of times, while thousands of searches hang, would take
// quadratic time.
const creditPerAttempt = 32

// Resuming must be called just before the end of a pause, or of a hold, which is a fault that stops searches at a
// [probe.Step]. fault is the wait that the pause or hold has caused, and since is when it began. Resuming records
// which of the searches that fault.Node coordinates have been kept waiting by it.
//
// The [inspection] at a 429 would come too late for that. A paused coordinator throttles nothing until it resumes,
// and by then every search seems to be doing ordinary work.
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
	// A pause keeps all of the node's attempts waiting. A hold stops only the attempts that have reached its named
	// step.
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
			next := stallBetween(cause, later(since, later(s.since, s.working)), i.now)
			next.notBefore = next.first
			s.stall = s.stall.followedBy(next)
		}
	}

	for _, id := range attempts {
		if attempt := t.attempts[id]; attempt.Coordinator == fault.Node {
			attempt.backlog = new(stallBetween(backlog, attempt.since, i.now))
			t.attempts[id] = attempt
		}
	}
}

// beginLook returns an inspection of the permits of a coordinator's searches, and the IDs of the attempts that it
// coordinates. It spends credit, and returns no attempts if none is left; see [creditPerAttempt].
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

// requestsHeldAt returns the IDs of the requests that have a search with the wait hold. That is a
// [result.WaitHold], in which a fault has stopped the search at one point in one node's code.
func requestsHeldAt(hold Wait, view Cluster) (ids []string) {
	view.Waits(nil, func(search string, wait func(coordinator string) Wait) {
		if wait(hold.Node) == hold {
			ids = append(ids, searchname.Request(search))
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
