package holders

import (
	"time"

	"github.com/wlmsim/wlmsim/sim/result"
)

// stall is the latest abnormal wait of a search, and the times between which it is known to have lasted.
type stall struct {
	finding
	first, last time.Time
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
	mostlyStalled := 2*previous.last.Sub(previous.first) > now.Sub(p.since)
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

// FaultEnds must be called just before the end of a fault that began at the given time. It records which
// searches are stalled at this moment, because their 429s may only come afterwards. A paused coordinator,
// for example, throttles nothing until it resumes, and by then every search looks like ordinary work.
func (t *Tracker) FaultEnds(began time.Time) {
	if t == nil {
		return
	}
	i, coordinators := t.inFlight()
	if len(i.subjects)+len(coordinators) == 0 {
		return
	}
	view := t.config.Cluster()
	i.findWaits(view)
	backlog := findBacklog(view, coordinators)

	t.mu.Lock()
	defer t.mu.Unlock()
	for _, s := range i.subjects {
		if !s.found.isBlocked() {
			continue
		}
		s.explain(s.found, i.now)
		if first := later(began, s.since); first.Before(s.stall.first) {
			s.stall.first = first
		}
	}
	for id, found := range backlog {
		if attempt, inFlight := t.attempts[id]; inFlight {
			attempt.backlog = &stall{found, attempt.since, i.now}
			t.attempts[id] = attempt
		}
	}
}

// inFlight returns an inspection of all permits, and the coordinator of each attempt by the attempt's ID.
func (t *Tracker) inFlight() (i *inspection, coordinators map[string]string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	i = &inspection{now: time.Now()}
	for _, b := range t.buckets {
		t.addSubjectsLocked(i, b.shares)
	}
	coordinators = make(map[string]string, len(t.attempts))
	for id, attempt := range t.attempts {
		coordinators[id] = attempt.Coordinator
	}
	return i, coordinators
}

// findBacklog returns the attempts that their own coordinator keeps waiting, because it is paused or
// holds them at a named step. Those that have no permit yet will all ask for one at the same time.
func findBacklog(view Cluster, coordinators map[string]string) map[string]finding {
	backlog := map[string]finding{}
	add := func(id, detail string) {
		found := backlog[id]
		found.add(Wait{Kind: result.WaitBacklog, Detail: detail, Node: coordinators[id]})
		backlog[id] = found
	}
	for id, coordinator := range coordinators {
		if view.Obstacle(coordinator, coordinator) == Paused {
			add(id, Paused)
		}
	}
	view.Waits(func(search string, wait func(coordinator string) Wait) {
		id := requestOf(search)
		coordinator, ofLoad := coordinators[id]
		if !ofLoad {
			return
		}
		if w := wait(coordinator); w.Kind == result.WaitHold && w.Node == coordinator {
			add(id, w.Detail)
		}
	})
	return backlog
}

func later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}
