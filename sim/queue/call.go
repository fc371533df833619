package queue

import (
	"time"

	"github.com/wlmsim/wlmsim/internal/dispatch"
)

// call is a task of a search for the pool of one node, with its way there and back.
type call struct {
	*search
	on       *node
	previous *call // of the search
	shard    *shard
	others   []string // further nodes with a copy of it
	frees    *node    // of toDefer: the node that is asked next
	service  time.Duration
	sent     time.Duration
	early    time.Duration // by how much its work began before its arrival
	arrives  time.Duration // its answer
	behind   int           // length of the queue for the worker that sent it, then for the one that served it
	average  time.Duration // of the node's service times after it

	phase    phase
	state    state
	rejected bool
	cut      bool // its work was cut short by the timeout of the search
}

// phase is what a call is for.
type phase uint8

const (
	toQuery phase = iota
	toFetch
	toMerge
	toResume // see [wlm.Permit.Handoff]
	toDefer  // see [datanode.Threads]
)

type state uint8

const (
	planned state = iota
	sent
	queued
	abandoned // queued, but cancelled
	running
	answered
	ended
)

// newCall returns a call for which the search waits.
func (s *search) newCall(on *node, p phase) *call {
	c := s.spare
	if c == nil {
		c = &call{}
	}
	s.spare = c.previous
	*c = call{search: s, on: on, phase: p, previous: s.calls}
	s.calls = c
	s.waiting++
	return c
}

// send sends a call to its node.
func (c *call) send() { c.sendIn(c.latency(c.search.on, c.on)) }

// sendIn sends a call in a message that travels for a time.
func (c *call) sendIn(there time.Duration) {
	c.state, c.sent = sent, c.now
	c.pending(1)
	if c.on.hasRoom() {
		c.early = there // it waits for nobody, so its arrival need not be an event
		c.on.submit(c)
	} else {
		c.after(there, c)
	}
}

// pending counts a call for a shard, for the choice among copies.
func (c *call) pending(n int) {
	if c.hasReplicas && c.shard != nil {
		c.search.on.copies.Pending(c.on.name, n)
	}
}

// answer sends the answer to a call. Its arrival is an event only if the search then does
// something: most answers are just counted while it waits for others.
func (c *call) answer() {
	s := c.search
	c.state, c.arrives = answered, s.now+c.early+s.latency(c.on, s.on)
	if c.rejected {
		c.arrives += dispatch.Tick
	}
	if s.waiting <= 1 || c.service <= 0 || c.rejected || s.kind.crowded || !s.on.hasRoom() {
		s.after(c.arrives-s.now, c)
		return
	}
	s.counted = max(s.counted, c.arrives)
	c.end()
}

// happen is the arrival of a call at its node, the end of its work, or the arrival of its answer.
func (c *call) happen() {
	switch {
	case c.state == ended: // cancelled
	case c.state == sent:
		c.on.submit(c)
	case c.state == running:
		c.on.finish(c)
	case c.waiting == 1 && c.now < c.counted && !c.cancelled: // another answer is the last
		c.after(c.counted-c.now, c)
	default:
		c.end()
	}
}

func (c *call) end() {
	s := c.search
	if c.state = ended; s.over || s.cancelled {
		return
	}
	if c.phase == toDefer {
		s.sendNext(c.frees, c.behind)
		return
	}
	c.pending(-1)
	s.waiting--
	switch c.phase {
	case toQuery:
		s.queried(c)
	case toResume:
		s.resumed(c)
	case toMerge:
		s.fetch(c)
	default:
		s.fetched(c)
	}
}
