package queue

import (
	"net/http"
	"slices"
	"time"

	"github.com/wlmsim/wlmsim/cluster/wire"
	"github.com/wlmsim/wlmsim/coordinator"
	"github.com/wlmsim/wlmsim/coordinator/rest"
	"github.com/wlmsim/wlmsim/internal/dispatch"
	"github.com/wlmsim/wlmsim/sim/internal/load"
	"github.com/wlmsim/wlmsim/wlm"
)

// search is one attempt of a request on its coordinator, or an item of one.
type search struct {
	*model
	*request
	multi   *multiSearch // of which it is an item, or nil
	on      *node
	kind    *kind
	id      string
	permit  wlm.Permit
	slowest *shard // see [load.Planned].SlowestShard

	waiting  int                      // calls without an answer
	calls    *call                    // the last one
	links    []dispatch.Window[*call] // by node, if the kind is crowded
	answered int                      // shards
	failed   int
	counted  time.Duration // when the last of the answers arrives that were counted beforehand
	late     bool          // some shards have failed by the timeout

	cancelled    bool
	unconfirmed  int  // cancelled calls that may still be in a pool
	disconnected bool // the client has given up
	over         bool
}

func (r *request) newSearch(k *kind, id string) *search {
	return &search{model: r.model, request: r, on: r.nodes[r.Node()], kind: k, id: id}
}

func (s *search) start() {
	if s.kind.cancelAfter > 0 {
		s.after(s.kind.cancelAfter, action(s.cancel))
	}
	if s.kind.shared {
		s.coroutine(s.admit)
	} else {
		s.admit()
	}
}

// admit decides about a search that has just arrived.
func (s *search) admit() {
	err := s.on.throttle.Admit(s.sender.ctx, s.state, s.kind.group, "", nil, &s.permit)
	switch onPool, _ := s.permit.Handoff(); {
	case err != nil:
		s.end(http.StatusTooManyRequests, true)
	case onPool:
		s.newCall(s.on, toResume).send()
		if s.cancelled { // while it waited for the owner
			s.cancelCalls()
		}
	default:
		s.query()
	}
}

// resumed continues a search that has waited for a worker after its request to the owner.
func (s *search) resumed(c *call) {
	s.calls, c.previous, s.spare = nil, s.spare, c
	if _, mayBeRejected := s.permit.Handoff(); c.rejected && mayBeRejected {
		s.end(http.StatusTooManyRequests, false)
		return
	}
	s.query()
}

// query asks the nodes for their shards.
func (s *search) query() {
	k := s.kind
	if k.status != 0 {
		s.end(k.status, false)
		return
	}
	if s.failed = k.missing; len(k.shards) == 0 && k.missing > 0 {
		s.end(s.failure(), false)
		return
	}
	if len(k.shards) == 0 { // a pattern without a match
		s.end(http.StatusOK, false)
		return
	}
	if k.crowded {
		s.links = make([]dispatch.Window[*call], len(s.nodes))
	}
	if !k.replicated {
		s.chooseSlowest(func(i int) string { return k.shards[i].copies[0] })
		for _, x := range k.shards {
			s.ask(x, x.copies)
		}
		return
	}
	shards := make([]coordinator.PlacedCopies, len(k.shards))
	for i, x := range k.shards {
		shards[i] = coordinator.PlacedCopies{ShardID: x.ShardID, Nodes: slices.Clone(x.copies)}
	}
	s.on.copies.Order(shards)
	s.chooseSlowest(func(i int) string { return shards[i].Nodes[0] })
	for i, x := range k.shards {
		s.ask(x, shards[i].Nodes)
	}
}

// chooseSlowest chooses a shard that is the first on its node, as the coordinator does.
func (s *search) chooseSlowest(nodeOf func(shard int) string) {
	if s.SlowestShard <= 0 {
		return
	}
	node := nodeOf(dispatch.SlowestShard(s.id, len(s.kind.shards)))
	first := 0
	for nodeOf(first) != node {
		first++
	}
	s.slowest = s.kind.shards[first]
}

// ask asks the first of some nodes for a shard, as soon as that node has few enough calls.
func (s *search) ask(x *shard, nodes []string) {
	c := s.newCall(s.nodes[nodes[0]], toQuery)
	if c.shard, c.others, c.service = x, nodes[1:], s.ServiceTime; c.service < 0 {
		c.service = c.on.draws[s.on.number].Search(s.id).ServiceTime(x.service, x.ShardID)
	}
	if x == s.slowest {
		c.service = s.SlowestShard
	}
	if limit := s.kind.timeout; limit > 0 && c.service > limit {
		c.service, c.cut = limit, true
	}
	if !s.kind.crowded || s.links[c.on.number].Add(c, s.kind.concurrency) {
		c.send()
	}
}

// sendNext gives the place of a call that has ended to the next one for its node.
func (s *search) sendNext(to *node, behind int) {
	if !s.kind.crowded {
		return
	}
	c, ok := s.links[to.number].Next()
	if !ok {
		return
	}
	if to == s.on {
		c.behind = behind
	}
	c.send()
}

// queried counts the answer of a shard. One whose queue was full is asked for again on the next
// node with a copy.
func (s *search) queried(c *call) {
	if s.hasReplicas && !c.rejected {
		s.on.copies.Answered(c.on.name, c.arrives-c.sent, &wire.SearchAnswer{Queue: c.behind, Average: c.average})
	}
	switch {
	case c.rejected && dispatch.FailsOver(len(c.others), false):
		s.ask(c.shard, c.others)
	case c.rejected:
		s.failed++
	case c.cut && !s.kind.partial:
		s.failed++
		s.late = true
	default:
		s.answered++
	}
	switch {
	case s.waiting == 0:
		s.merge(c)
	case s.kind.concurrency == 0:
	case !s.on.threads.Same(c.on == s.on, c.rejected):
		s.sendNext(c.on, c.behind)
	case s.on.hasRoom():
		s.on.record(0)
		s.sendNext(c.on, 0)
	default:
		s.on.submit(&call{search: s, on: s.on, phase: toDefer, frees: c.on})
	}
}

// merge takes a worker of the coordinator's pool to merge the answers of the shards.
func (s *search) merge(last *call) {
	if s.answered == 0 || s.failed > 0 && !s.kind.partial {
		s.end(s.failure(), false)
		return
	}
	c := s.newCall(s.on, toMerge)
	if last.on == s.on && last.arrives == s.now {
		c.behind = last.behind
	}
	c.send()
}

// fetch has the hits loaded, which takes a worker on each node that has some.
func (s *search) fetch(merged *call) {
	if merged.rejected {
		s.end(http.StatusTooManyRequests, false)
		return
	}
	lowest := s.lowestFetched(merged)
	there := map[*node]time.Duration{} // a node gets one message for all its shards
	var slowest time.Duration
	for c := merged.previous; c != nil; c = c.previous {
		switch {
		case c.rejected || len(c.shard.scores) == 0 || c.shard.scores[0] < lowest:
		case c.on.hasRoom():
			c.on.record(0)
			slowest = max(slowest, s.latency(s.on, c.on)+s.latency(c.on, s.on))
		default:
			hits := s.newCall(c.on, toFetch)
			hits.shard = c.shard
			if _, sent := there[c.on]; !sent {
				there[c.on] = s.latency(s.on, c.on)
			}
			hits.sendIn(there[c.on])
		}
	}
	atOnce := s.newCall(s.on, toFetch) // for all nodes with room
	atOnce.state = answered
	s.after(slowest, atOnce)
}

// lowestFetched returns the lowest score in the response. If shards failed, the hits of the
// others move up.
func (s *search) lowestFetched(merged *call) float64 {
	if s.failed == s.kind.missing || s.kind.size == 0 {
		return s.kind.lowestScore
	}
	var responded []*shard
	for c := merged.previous; c != nil; c = c.previous {
		if !c.rejected {
			responded = append(responded, c.shard)
		}
	}
	return lowestScore(responded, s.kind.size)
}

func (s *search) fetched(c *call) {
	if c.rejected {
		s.answered--
		s.failed++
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

// end releases the permit and answers the client. refused says that the limit of the group was reached.
func (s *search) end(status int, refused bool) {
	s.over = true
	s.permit.Release()
	for s.waiting == 0 && s.calls != nil { // no event refers to them
		c := s.calls
		s.calls, c.previous, s.spare = c.previous, s.spare, c
	}
	switch response := (load.Response{Status: status, Throttled: refused, Partial: s.failed > 0}); {
	case s.multi != nil:
		s.multi.itemEnded(s, response)
	case !s.disconnected:
		s.request.answered(response)
	}
}
