package fuzz

import (
	"fmt"
	"slices"
	"time"

	"github.com/wlmsim/wlmsim/cluster/probe"
)

// inFlight is a request of a sparse cluster that begins before a fault, and is meant to end during or after it.
type inFlight struct {
	id, via    string
	at, length time.Duration
	fault      sparseFault
}

func (s *sparse) newInFlight(f sparseFault) inFlight {
	at, end := s.before(f), f.start+s.upTo(f.length*3/2)
	s.quietAt = max(s.quietAt, end)
	return inFlight{id: s.newID(), via: s.faultyOrAnyNode(f), at: at, length: end - at, fault: f}
}

// mayDisconnect lets the client of some requests leave during the fault.
func (s *sparse) mayDisconnect(r inFlight) {
	if s.chance(25) {
		s.step(max(r.at, s.during(r.fault)), "end: %s", r.id)
	}
}

// longSearch sends a search that is still in flight when the fault begins. A search that waits for its shards ends
// as soon as the connection to them is lost, so half of the searches are delayed on their coordinator instead. Some
// searches use group "hasty", whose setting makes the node itself cancel them.
func (s *sparse) longSearch(f sparseFault, fields string) {
	r := s.newInFlight(f)
	switch {
	case s.chance(50):
		s.step(r.at, "delay: %s, node: %s, only: %s, by: %v, for: %[4]v", probe.Merge, r.via, r.id, r.length)
	case fields == nextPage: // A page cannot set its own service time, so delay it on the data nodes.
		s.step(r.at, "delay: %s, node: all, only: %s, by: %v, for: %[3]v", probe.ContextUsed, r.id, r.length)
	default:
		fields += fmt.Sprintf(", takes: %v", r.length)
	}
	group := pick(s.generator, "a", "a", "a", "a", "hasty")
	s.step(r.at, "search: %s, user: u%d, group: %s, via: %s, %s", r.id, s.IntN(sparseUsers), group, r.via, fields)
	s.mayDisconnect(r)
}

func (s *sparse) holdPermit(f sparseFault) { s.longSearch(f, "index: logs"+s.options()) }

func (s *sparse) compoundSearch(f sparseFault) {
	s.longSearch(f, pick(s.generator, "index: logs, searches: 2", "index: logs, lookups: [other]", `index: "*"`))
}

// keepAlive returns a random keep-alive for a scroll or point in time. It is at most recoveryPeriod, because the
// run waits at its end until the last keep-alive has expired.
func (s *sparse) keepAlive() time.Duration { return min(sparseStart+s.duration(), recoveryPeriod) }

// openContexts opens a scroll and two points in time before the first fault. Only the point in time "kept" has a
// keep-alive that is sure to outlast the faults.
func (s *sparse) openContexts() {
	s.step(0, "search: scrolled, index: logs, scroll: %v, size: 1, takes: 1ms", s.keepAlive())
	s.step(0, "open_pit: point, index: logs, keep_alive: %v", s.keepAlive())
	s.step(0, "open_pit: kept, index: logs, keep_alive: %v", s.faultsEnd+recoveryPeriod+quietPeriod)
}

const nextPage = "page_of: scrolled"

// contextRequest opens, uses or closes a scroll or a point in time.
func (s *sparse) contextRequest(f sparseFault) {
	switch {
	case s.chance(15):
		r := s.newInFlight(f)
		s.step(f.start, "open_pit: %s, via: %s, index: logs, keep_alive: %v", r.id, r.via, s.keepAlive())
	case s.chance(10):
		s.step(s.during(f), "end: point, via: %s", s.faultyOrAnyNode(f))
	case s.chance(40):
		s.longSearch(f, fmt.Sprintf("index: logs, scroll: %v%s", s.keepAlive(), s.options()))
	default:
		fields := pick(s.generator, nextPage, nextPage, "pit: point", "pit: kept"+s.options())
		s.longSearch(f, fields)
		s.step(f.start+s.upTo(2*f.length), "search: %s, via: %s, %s", s.newID(), s.faultyOrAnyNode(f), fields)
	}
}

// pendingWrite chooses the ID, node and time of a write, which the caller then sends. Some writes are sent during
// the fault. The others are sent before it, and pendingWrite adds a delay so that they are still waiting when the
// fault begins, either on the leader or for a lagging node.
func (s *sparse) pendingWrite(f sparseFault) inFlight {
	r := s.newInFlight(f)
	if s.chance(40) {
		r.at = pick(s.generator, f.start, s.during(f))
		return r
	}
	end := r.at + r.length
	// Begin at most 10 s before the fault. If a node lagged for minutes, the checks would accept too many errors
	// because of the lag.
	r.at = max(r.at, f.start-s.upTo(10*time.Second))
	if s.chance(60) {
		s.hold(stepHold{probe.ApplierPublished, s.anyNode(), r.at, end})
		return r
	}
	for _, manager := range s.managers {
		s.hold(stepHold{probe.ClusterProposed, manager, r.at, end})
	}
	return r
}

// hold writes a step that blocks a node at a named step, as h describes. It writes nothing if the node may be down
// at that time, or is already blocked at the same named step, because the step would then be impossible.
func (s *sparse) hold(h stepHold) {
	stopsNode := func(f sparseFault) bool {
		return f.effect == restarts && f.node == h.node && f.start <= h.from && h.from <= f.start+f.length+quietPeriod
	}
	if !slices.ContainsFunc(s.faults, stopsNode) && !slices.ContainsFunc(s.holds, h.overlaps) {
		s.holds = append(s.holds, h)
		s.step(h.from, "delay: %s, node: %s, for: %v", h.step, h.node, h.to-h.from)
	}
}

// stepHold is a period in which a node is blocked whenever it reaches a certain point in its code (a [probe.Step]).
type stepHold struct {
	step     probe.Step
	node     string
	from, to time.Duration
}

func (h stepHold) overlaps(other stepHold) bool {
	return h.step == other.step && h.node == other.node && h.from <= other.to && other.from <= h.to
}

// groupWrite creates, updates or deletes a group that no search uses. The reads of [sparse.observe] show whether the
// write took effect. If a bug made the cluster execute a creation or deletion twice, the second execution would
// fail.
func (s *sparse) groupWrite(f sparseFault) {
	r := s.pendingWrite(f)
	group := pick(s.generator, "w0", "w1", "w2")
	update := fmt.Sprintf("put_group: %s, node_limit: %d", group, s.ids) // The ID counter makes each limit unique.
	step := pick(s.generator, update, "delete_group: "+group, "put_group: of_"+r.id)
	s.step(r.at, "%s, id: %s, via: %s", step, r.id, r.via)
	s.mayDisconnect(r)
}

func (s *sparse) randomChange(f sparseFault) {
	r := s.pendingWrite(f)
	step, id := s.request(pick(s.generator, "a", "b"))
	r.id = id
	s.write(r.at, step, r.id, r.via)
	s.mayDisconnect(r)
}
