package queue

import (
	"net/http"
	"slices"
	"time"

	"github.com/wlmsim/wlmsim/cluster/wire"
	"github.com/wlmsim/wlmsim/coordinator"
	"github.com/wlmsim/wlmsim/coordinator/rest"
	"github.com/wlmsim/wlmsim/wlm"
)

// search is one attempt of a request on its coordinator.
type search struct {
	*model
	*request
	on     *node
	kind   *kind
	id     string
	permit wlm.Permit

	waiting  int   // calls without an answer
	calls    *call // the last one for shards
	answered int   // shards
	failed   int
	behind   int           // length of the coordinator's queue if the last answer came from it, else 0
	counted  time.Duration // when the last of the answers arrives that were counted beforehand
	merging  bool
	late     bool // some shards did not answer in time
	over     bool
}

// call is a request to one node.
type call struct {
	*search
	on       *node
	phase    phase
	tasks    []task
	limit    int   // of active tasks; 0: none
	previous *call // for shards of the search
	sent     time.Duration
	early    time.Duration // by how much its work began before its arrival
	arrives  time.Duration // its answer

	next, active int
	hits         int           // shards that have answered and have some of the hits
	behind       int           // length of the queue when the last task was completed
	average      time.Duration // of the node's service times then
	rejects      bool          // some of its tasks
	answered     bool
	gone         bool // nobody waits for the answer
}

// phase is what a call is for.
type phase uint8

const (
	toQuery phase = iota
	toMerge
	toFetch
)

// admit decides about a search that has just arrived.
func (s *search) admit() {
	s.asked = 0
	err := s.on.throttle.Admit(s.sender.ctx, s.state, s.kind.group, "", nil, &s.permit)
	if s.asked > 0 { // the answer of the owner of a shared permit is still on its way
		s.after(s.asked, action(func() { s.admitted(err) }))
		return
	}
	s.admitted(err)
}

func (s *search) admitted(err error) {
	switch {
	case s.over: // the client gave up
	case err != nil:
		s.end(http.StatusTooManyRequests, true)
	case s.kind.status != 0:
		s.end(s.kind.status, false)
	default:
		s.query()
	}
}

// query asks the nodes for their shards.
func (s *search) query() {
	k := s.kind
	if k.cancelAfter > 0 {
		s.after(k.cancelAfter, action(func() { s.end(http.StatusInternalServerError, false) }))
	}
	if k.patience > 0 {
		s.after(k.patience, action(s.timeOut))
	}
	if s.failed = k.missing; len(k.shards) == 0 && k.missing > 0 {
		s.end(s.failure(), false)
		return
	}
	targets := k.targets
	if k.replicated {
		shards := make([]coordinator.PlacedCopies, len(k.shards))
		for i, x := range k.shards {
			shards[i] = coordinator.PlacedCopies{ShardID: x.ShardID, Nodes: slices.Clone(x.copies)}
		}
		s.on.copies.Order(shards)
		targets = s.targetsOf(k.shards, func(i int) string { return shards[i].Nodes[0] })
	}
	s.ask(targets)
}

// target is a node and its shards.
type target struct {
	on     *node
	shards []*shard
}

// targetsOf groups shards by the nodes that are asked for them.
func (m *model) targetsOf(shards []*shard, nodeOf func(i int) string) []target {
	targets := make([]target, 0, len(shards))
	for i, x := range shards {
		on := m.nodes[nodeOf(i)]
		j := slices.IndexFunc(targets, func(t target) bool { return t.on == on })
		if j < 0 {
			targets = append(targets, target{on, shards[i : i+1 : i+1]})
		} else {
			targets[j].shards = append(targets[j].shards, x)
		}
	}
	return targets
}

// ask sends nodes the requests for their shards.
func (s *search) ask(targets []target) {
	for _, t := range targets {
		c := s.newCall(t.on, toQuery, len(t.shards))
		c.limit = s.kind.concurrency
		draws := t.on.draws[s.on.number].Search(s.id)
		for i, x := range t.shards {
			c.tasks[i].shard, c.tasks[i].service = x, s.ServiceTime
			if s.ServiceTime < 0 {
				c.tasks[i].service = draws.ServiceTime(x.service, x.ShardID)
			}
			if limit := s.kind.timeout; limit > 0 && c.tasks[i].service > limit {
				c.tasks[i].service, c.tasks[i].late = limit, true
			}
		}
		c.previous, s.calls = s.calls, c
		if s.kind.replicated {
			s.on.copies.Sent(t.on.name)
		}
		s.send(c)
	}
}

// newCall returns a call with so many tasks.
func (m *model) newCall(on *node, p phase, tasks int) *call {
	c := m.spare
	if c == nil {
		c = &call{}
	}
	m.spare = c.previous
	*c = call{on: on, phase: p, tasks: append(c.tasks[:0], make([]task, tasks)...)}
	return c
}

// send sends a call to its node.
func (s *search) send(c *call) {
	c.search, c.sent = s, s.now
	for i := range c.tasks {
		c.tasks[i].call = c
	}
	s.waiting++
	if there := s.latency(s.on, c.on); c.on.hasRoom(len(c.tasks)) {
		c.early = there // it waits for nobody, so its arrival need not be an event
		c.on.submit(c)
	} else {
		s.after(there, c)
	}
}

// answer sends the answer to a call. Its arrival is an event only if the search then does
// something: most answers are just counted while it waits for others.
func (c *call) answer() {
	s := c.search
	c.answered, c.arrives = true, s.now+c.early+s.latency(c.on, s.on)
	if s.waiting == 1 || c.gone || c.rejects || !s.on.hasRoom(1) || s.kind.patience > 0 {
		s.after(c.arrives-s.now, c)
		return
	}
	s.counted = max(s.counted, c.arrives)
	c.end()
}

// happen is the arrival of a call at its node, or of its answer at the coordinator.
func (c *call) happen() {
	switch {
	case c.gone:
	case !c.answered:
		c.on.submit(c)
	case c.waiting == 1 && c.now < c.counted: // another answer is the last
		c.after(c.counted-c.now, c)
	default:
		c.end()
	}
}

func (c *call) end() {
	s := c.search
	c.gone = true
	s.waiting--
	s.behind = 0
	if c.on == s.on && c.arrives == s.now {
		s.behind = c.behind
	}
	switch {
	case s.over:
	case c.phase == toQuery:
		s.queried(c)
	case c.phase == toMerge:
		s.fetch(c)
	default:
		s.fetched(c)
	}
}

// queried counts the answer to a call of the query. A shard whose queue was full is asked for
// again on the next node with a copy.
func (s *search) queried(c *call) {
	if s.kind.replicated {
		s.on.copies.Answered(c.on.name, c.arrives-c.sent, &wire.SearchAnswer{Queue: c.behind, Average: c.average})
	}
	var again []*shard
	for i := range c.tasks {
		t := &c.tasks[i]
		switch {
		case t.late && !t.rejected && !s.kind.partial:
			s.failed++
			s.late = true
		case !t.rejected:
			s.answered++
			if t.shard.hits {
				c.hits++
			}
		case len(t.shard.copies) > 1:
			next := *t.shard
			next.copies = slices.DeleteFunc(slices.Clone(next.copies), func(name string) bool { return name == c.on.name })
			again = append(again, &next)
		default:
			s.failed++
		}
	}
	if again != nil {
		s.ask(s.targetsOf(again, func(i int) string { return again[i].copies[0] }))
	}
	if s.waiting == 0 {
		s.merge()
	}
}

// merge takes a worker of the coordinator's pool to merge the answers of the shards.
func (s *search) merge() {
	s.merging = true
	switch {
	case s.answered == 0, s.failed > 0 && !s.kind.partial:
		s.end(s.failure(), false)
	case s.behind >= s.file.Cluster.Queue:
		s.end(http.StatusTooManyRequests, false)
	default:
		s.send(s.newCall(s.on, toMerge, 1))
	}
}

// fetch has the hits loaded, which takes a worker on each node that has some.
func (s *search) fetch(merged *call) {
	if merged.tasks[0].rejected {
		s.end(http.StatusTooManyRequests, false)
		return
	}
	s.waiting++ // for the nodes with room, which answer at once
	var slowest time.Duration
	for c := s.calls; c != nil; c = c.previous {
		switch {
		case c.hits == 0:
		case c.on.hasRoom(1):
			for range c.hits {
				c.on.record(0)
			}
			slowest = max(slowest, s.latency(s.on, c.on)+s.latency(c.on, s.on))
		default:
			s.send(s.newCall(c.on, toFetch, c.hits))
		}
	}
	*merged = call{search: s, phase: toFetch, answered: true}
	s.after(slowest, merged)
}

func (s *search) fetched(c *call) {
	for i := range c.tasks {
		if c.tasks[i].rejected {
			s.answered--
			s.failed++
		}
	}
	switch {
	case s.waiting > 0:
	case s.answered == 0, s.failed > 0 && !s.kind.partial:
		s.end(s.failure(), false)
	default:
		s.end(http.StatusOK, false)
	}
}

// failure returns the status of a search without the shards that it needs.
func (s *search) failure() int {
	if s.late || s.kind.missing > 0 {
		return rest.StatusOf(wire.TimedOut)
	}
	return http.StatusTooManyRequests
}

// timeOut ends the wait for shards.
func (s *search) timeOut() {
	if s.over || s.merging {
		return
	}
	for c := s.calls; c != nil; c = c.previous {
		if !c.gone {
			s.failed += len(c.tasks)
		}
	}
	s.late, s.behind = true, 0
	s.abandon()
	s.merge()
}

// abandon tells the nodes that nobody waits for their answers.
func (s *search) abandon() {
	for c := s.calls; c != nil; c = c.previous {
		if !c.gone {
			c.gone = true
			s.waiting--
			s.after(s.latency(s.on, c.on), action(func() { c.on.cancel(c) }))
		}
	}
}

// end answers the client. refused says that the limit of the group was reached.
func (s *search) end(status int, refused bool) {
	if s.over {
		return
	}
	s.over = true
	s.permit.Release()
	for s.waiting == 0 && !s.late && s.calls != nil { // no event refers to them
		c := s.calls
		s.calls, c.previous, s.spare = c.previous, s.spare, c
	}
	s.abandon()
	s.request.answered(status, refused, s.failed > 0)
}
