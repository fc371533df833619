package fastmodel

import (
	"net/http"
	"slices"
	"time"

	"github.com/wlmsim/wlmsim/cluster/wire"
	"github.com/wlmsim/wlmsim/coordinator"
	"github.com/wlmsim/wlmsim/coordinator/rest"
	"github.com/wlmsim/wlmsim/internal/dispatch"
	"github.com/wlmsim/wlmsim/sim/internal/outcome"
	"github.com/wlmsim/wlmsim/sim/internal/player/load"
	"github.com/wlmsim/wlmsim/wlm"
)

// search is one search on its coordinator: an attempt of a client's request, or one of the searches of
// an _msearch. It passes through the methods admit, query, merge, fetch and end, in that order. query,
// merge and fetch each send tasks to the nodes' search pools, and the response of their last task starts
// the next stage.
type search struct {
	*model
	*request
	multi       *multiSearch // multi is the _msearch that the search is an item of, or nil.
	coordinator *node
	class       *searchClass
	// id names the search. It seeds the random service times of the search's shards, so that they equal
	// those in a simulation of real nodes (package world) with the same seed.
	id     string
	permit wlm.Permit
	// otherPermits has the search's permits on the other nodes, if it counts on every node.
	otherPermits []wlm.Permit
	// slowestShard is set if the search is replayed from a log that gives its total duration. The query
	// of this one shard then takes long enough to make up that duration.
	slowestShard *shard
	admittedAt   time.Duration

	lastTask    *task // The search's newest task heads a list of all its tasks.
	outstanding int   // The search waits for the responses of this many tasks.
	// windows enforces max_concurrent_shard_requests, with one entry for each node. While the search has that many
	// queries in flight to a node, the node's entry holds back further queries. windows is nil if no node has
	// enough of the search's shards to exceed the maximum.
	windows []dispatch.Window[*task]
	// To save events, most shard responses are counted as soon as they are sent, before they reach the
	// coordinator. lastCountedArrival is the time at which the last of those responses really arrives.
	// The search must not go on to its next stage before then.
	lastCountedArrival time.Duration

	successfulShards int
	failedShards     int
	timedOut         bool // A shard ran into the search's timeout, and returned what it had by then.
	failedByTimeout  bool // A shard ran into the search's timeout, and partial results are not allowed.

	poolMayReject      bool // A full pool rejects the search when it resumes; see [wlm.Permit.Handoff].
	cancelled          bool
	unconfirmedCancels int  // This many cancelled tasks may still be in a search pool.
	disconnected       bool // The client has given up, so it gets no response.
	done               bool // The search has ended and released its permit.
}

func (r *request) newSearch(class *searchClass, id string) *search {
	return &search{model: r.model, request: r, coordinator: r.nodes[r.Node()], class: class, id: id}
}

// start begins a search that has reached its coordinator. Admission blocks if it has to request a
// shared permit from another node, so under a shared limit it runs as a coroutine.
func (s *search) start() {
	if s.class.cancelAfter > 0 {
		s.after(s.class.cancelAfter, eventFunc(s.cancel))
	}
	if s.class.admissionBlocks {
		s.runCoroutine(s.admit)
	} else {
		s.admit()
	}
}

// admit lets the coordinator's throttle decide whether the search may run. A throttled search ends with status 429.
// An admitted search normally queries its shards at once. But if it had to request a shared permit from another
// node, it first needs a worker of the coordinator's search pool, as in OpenSearch.
func (s *search) admit() {
	permit, err := s.acquirePermits()
	var onPool bool
	onPool, s.poolMayReject = permit.Handoff()
	s.admittedAt = s.now
	switch {
	case err != nil:
		s.respond(load.ResponseTo(err))
	case onPool:
		s.newTask(s.coordinator, phaseResume).send()
		if s.cancelled { // The search was cancelled while it waited for the shared permit.
			s.cancelTasks()
		}
	default:
		s.query()
	}
}

// acquirePermits acquires a permit on the coordinator, and on each other node if the search counts on every node.
// It returns the last permit that it tried to acquire. If any of those nodes is at its node_limit, the search needs
// one shared permit instead of all the others, or is throttled.
func (s *search) acquirePermits() (last *wlm.Permit, err error) {
	requestsBefore := s.sharedRequests
	last = &s.permit
	err = s.coordinator.throttle.Admit(s.sender.ctx, s.state, s.class.groupID, "", nil, last)
	if err != nil || s.sharedRequests != requestsBefore || !s.plan.CountsOnEveryNode(s.Number) {
		return last, err
	}

	s.otherPermits = make([]wlm.Permit, len(s.nodes))
	for i, member := range s.state.Nodes() {
		n := s.nodes[member.Name]
		if n == s.coordinator {
			continue
		}
		last = &s.otherPermits[i]
		err = n.throttle.Admit(s.sender.ctx, s.state, s.class.groupID, "", nil, last)
		if err != nil || s.sharedRequests != requestsBefore {
			s.releasePermits(s.otherPermits[:i])
			break
		}
	}
	return last, err
}

// releasePermits releases the search's permit on its coordinator, and the given ones on other nodes.
func (s *search) releasePermits(others []wlm.Permit) {
	s.permit.Release()
	for i := range others {
		others[i].Release()
	}
}

// afterResume continues a search that has requested a shared permit from another node, and has then been
// submitted to its coordinator's search pool as task t. If the pool's queue was full, the search is
// rejected with status 429, unless its group is in monitor mode.
func (s *search) afterResume(t *task) {
	// Remove t from the search's list of tasks, because [search.fetch] assumes that every task before the merge is
	// a shard query.
	s.freeLastTask()
	if t.rejected && s.poolMayReject {
		s.end(http.StatusTooManyRequests)
		return
	}
	var delay time.Duration
	if !t.rejected && s.now > t.sentAt {
		delay = s.coordinator.resumes.Delay(time.Time{}.Add(s.now))
	}
	if delay == 0 {
		s.query()
		return
	}
	s.after(delay, eventFunc(func() {
		if s.cancelled {
			// The search was cancelled during the delay. It had no task then, so [search.cancel] did not end it.
			// This call does.
			s.cancelTasks()
		} else {
			s.query()
		}
	}))
}

// query starts the query phase, which sends one task for each shard to a node with a copy of it.
func (s *search) query() {
	class := s.class
	if class.errorStatus != 0 {
		s.end(class.errorStatus)
		return
	}
	s.failedShards = class.missingShards
	if class.missingShards > 0 && (len(class.shards) == 0 || !class.allowPartial) {
		s.end(s.failureStatus())
		return
	}
	if len(class.shards) == 0 { // The index pattern matches no index, which is not an error.
		s.end(http.StatusOK)
		return
	}

	if class.holdsBackQueries {
		s.windows = make([]dispatch.Window[*task], len(s.nodes))
	}
	placement := class.placement
	if class.replicated { // Order sorts each shard's copies in place, so the search needs its own lists.
		placement = clonePlacement(placement)
		s.coordinator.copies.Order(placement)
	}
	if s.SlowestShard > 0 {
		s.slowestShard = class.shards[chooseSlowestShard(s.id, placement)]
	}

	for i, shard := range class.shards {
		s.queryShard(shard, placement[i].Nodes)
	}
}

// clonePlacement returns a deep copy of placement. To save allocations, its lists of nodes share one array.
func clonePlacement(placement []coordinator.PlacedCopies) []coordinator.PlacedCopies {
	copies := 0
	for i := range placement {
		copies += len(placement[i].Nodes)
	}
	clone, nodes := make([]coordinator.PlacedCopies, len(placement)), make([]string, 0, copies)
	for i, p := range placement {
		first := len(nodes)
		nodes = append(nodes, p.Nodes...)
		p.Nodes = slices.Clip(nodes[first:])
		clone[i] = p
	}
	return clone
}

// chooseSlowestShard chooses the shard whose query takes the whole duration of a search that is replayed from a
// log. A log gives only that total, and no time for each shard. The result is the shard's position in placement.
// Each shard will be queried on the first node that placement lists for it.
//
// Like the real coordinator, it picks a node by a hash of the search's ID, so that the slow shards of many searches
// spread over the cluster. It then takes that node's first shard. The query of a later shard could have to wait
// under max_concurrent_shard_requests, and the search would then take longer than the log says.
func chooseSlowestShard(searchID string, placement []coordinator.PlacedCopies) int {
	node := placement[dispatch.SlowestShard(searchID, len(placement))].Nodes[0]
	return slices.IndexFunc(placement, func(p coordinator.PlacedCopies) bool { return p.Nodes[0] == node })
}

// queryShard queries a shard on the first of the nodes that have a copy of it. The query is held
// back if the search already has max_concurrent_shard_requests in flight to that node.
func (s *search) queryShard(shard *shard, copies []string) {
	t := s.newTask(s.nodes[copies[0]], phaseQuery)
	t.shard = shard
	t.otherCopies = copies[1:]
	t.service = s.ServiceTime
	if t.service < 0 { // The request has no fixed service time, so one is generated.
		t.service = t.target.serviceTimes[s.coordinator.index].Search(s.id).ServiceTime(shard.service, shard.ShardID)
	}
	if shard == s.slowestShard {
		t.service = s.SlowestShard
	}
	if timeout := s.class.timeout; timeout > 0 && t.service > timeout {
		t.service, t.timedOut = timeout, true
	}
	if !s.class.holdsBackQueries || s.windows[t.target.index].Add(t, s.class.maxQueriesPerNode) {
		t.send()
	}
}

// sendHeldQuery is called when one of the search's queries to a node has ended. If
// max_concurrent_shard_requests has held back further queries to that node, it sends the next one.
//
// queueLen is only used if the query goes to the coordinator itself. The pool then rejects the query if queueLen
// shows a full queue, even if the queue has become shorter since; see [task].queueLenAtSend.
func (s *search) sendHeldQuery(to *node, queueLen int) {
	if !s.class.holdsBackQueries {
		return
	}
	t, ok := s.windows[to.index].Next()
	if !ok {
		return
	}
	if to == s.coordinator {
		t.queueLenAtSend = queueLen
	}
	t.send()
}

// afterQuery handles the response to a shard's query. If a full queue rejected the query, it is retried
// on the next node with a copy of the shard, if there is one. The last response starts the merge of the
// shards' results.
func (s *search) afterQuery(t *task) {
	if s.hasReplicas && !t.rejected {
		response := &wire.SearchAnswer{Queue: t.queueLenAtFinish, Average: t.averageAtFinish}
		s.coordinator.copies.Answered(t.target.name, t.responseAt-t.sentAt, response)
	}

	switch {
	case t.rejected && dispatch.FailsOver(len(t.otherCopies), false):
		s.queryShard(t.shard, t.otherCopies)
	case t.rejected:
		s.failedShards++
	case t.timedOut && !s.class.allowPartial:
		s.failedShards++
		s.failedByTimeout = true
	default:
		s.successfulShards++
		s.timedOut = s.timedOut || t.timedOut
	}

	// Under max_concurrent_shard_requests, each response lets the coordinator send another query to the
	// same node. If the response arrived on the network thread that sent its request, OpenSearch does
	// not send that query directly, but from a task in the coordinator's search pool. Such tasks take no
	// time, but they fill the queue of an overloaded node, and so cause rejections.
	switch {
	case s.outstanding == 0:
		s.merge(t)
	case s.class.maxQueriesPerNode == 0: // All queries were sent at the start.
	case !s.coordinator.threads.Same(t.target == s.coordinator, t.rejected):
		s.sendHeldQuery(t.target, t.queueLenAtFinish)
	case s.coordinator.hasManyIdleWorkers():
		// The task in the pool would run at once, so the model applies its effects without creating it.
		s.coordinator.updateAverage(0)
		s.sendHeldQuery(t.target, 0)
	default:
		s.coordinator.submit(&task{search: s, target: s.coordinator, phase: phaseDeferredSend, sendNextTo: t.target})
	}
}

// merge submits the task that merges the shards' results on the coordinator, unless too many shards
// have failed. The merge takes no time, but it can wait in the coordinator's queue or be rejected.
func (s *search) merge(lastQuery *task) {
	if s.lacksShards() {
		s.end(s.failureStatus())
		return
	}
	t := s.newTask(s.coordinator, phaseMerge)
	if lastQuery.target == s.coordinator && lastQuery.responseAt == s.now {
		// A worker of the coordinator has just finished the last query. On a real node, that worker submits the
		// merge before it takes its next task from the queue. So the merge is rejected if the queue was full when
		// the query finished.
		t.queueLenAtSend = lastQuery.queueLenAtFinish
	}
	t.send()
}

// fetch starts the fetch phase, which loads the documents from each shard that has one of the best hits.
//
// A fetch takes no time, but it can be queued or rejected. The model assumes that neither happens on a
// node with at least five idle workers. So the fetches from all such nodes are simulated as a single
// task, whose response arrives after the slowest of their round trips.
func (s *search) fetch(merge *task) {
	if merge.rejected {
		s.end(http.StatusTooManyRequests)
		return
	}
	lowestScore := s.lowestFetchedScore(merge)
	latencies := map[*node]time.Duration{} // A node gets one request for all its shards, so they share a latency.
	var slowestRoundTrip time.Duration
	for query := merge.previous; query != nil; query = query.previous {
		switch target := query.target; {
		case query.rejected || len(query.shard.scores) == 0 || query.shard.scores[0] < lowestScore:
		case target.hasManyIdleWorkers():
			target.updateAverage(0)
			slowestRoundTrip = max(slowestRoundTrip, s.latency(s.coordinator, target)+s.latency(target, s.coordinator))
		default:
			t := s.newTask(target, phaseFetch)
			t.shard = query.shard
			if _, known := latencies[target]; !known {
				latencies[target] = s.latency(s.coordinator, target)
			}
			t.sendWithLatency(latencies[target])
		}
	}
	combined := s.newTask(s.coordinator, phaseFetch)
	combined.state = responding
	s.after(slowestRoundTrip, combined)
}

// lowestFetchedScore returns the score that a hit needs to be in the search's response. If every query
// succeeded, that score was computed in advance. If some were rejected, it is computed again from the
// hits of the remaining shards.
func (s *search) lowestFetchedScore(merge *task) float64 {
	if s.failedShards == s.class.missingShards || s.class.hitsToFetch == 0 {
		return s.class.lowestScore
	}
	var responded []*shard
	for query := merge.previous; query != nil; query = query.previous {
		if !query.rejected {
			responded = append(responded, query.shard)
		}
	}
	return lowestTopScore(responded, s.class.hitsToFetch)
}

// afterFetch handles the response to a fetch. A rejected fetch fails its shard, and the last
// response ends the search.
func (s *search) afterFetch(t *task) {
	if t.rejected {
		s.successfulShards--
		s.failedShards++
	}
	switch {
	case s.outstanding > 0:
	case s.lacksShards():
		s.end(s.failureStatus())
	case s.now < s.admittedAt+s.MinDuration && s.failedShards == 0 && !s.timedOut:
		s.after(s.admittedAt+s.MinDuration-s.now, eventFunc(func() {
			if !s.cancelled {
				s.end(http.StatusOK)
			}
		}))
	default:
		s.end(http.StatusOK)
	}
}

// lacksShards reports whether the search must fail: no shard succeeded, or one failed and partial
// results are not allowed.
func (s *search) lacksShards() bool {
	return s.successfulShards == 0 || s.failedShards > 0 && !s.class.allowPartial
}

// failureStatus returns the HTTP status of a search that fails because of its shards. It is 500 if a shard timed
// out and partial results are not allowed. Otherwise it is 429 if a full queue has rejected a shard, and 503 if
// shards without a live copy were the only cause.
func (s *search) failureStatus() int {
	if s.failedByTimeout {
		return rest.StatusOf(wire.TimeExceeded)
	}
	if s.class.missingShards > 0 && s.failedShards == s.class.missingShards {
		return rest.StatusOf(wire.ShardNotFound)
	}
	return http.StatusTooManyRequests
}

// end ends a search that the throttle has admitted. Searches use no CPU or memory in this model, so
// a full queue is the only cause of a 429 here.
func (s *search) end(status int) {
	response := load.Response{Status: status, Partial: s.failedShards > 0, TimedOut: s.timedOut}
	if status == http.StatusTooManyRequests {
		response.Cause = outcome.FullPool
	}
	s.respond(response)
}

// respond releases the search's permit, and passes its response to the client or to the _msearch that it
// is part of.
func (s *search) respond(response load.Response) {
	s.done = true
	s.releasePermits(s.otherPermits)
	for s.outstanding == 0 && s.lastTask != nil {
		// Free the search's tasks for reuse only if no response is outstanding. Otherwise a scheduled event may
		// still refer to one of the tasks.
		s.freeLastTask()
	}
	switch {
	case s.multi != nil:
		s.multi.afterItem(s, response)
	case !s.disconnected:
		s.request.endAttempt(response)
	}
}

// freeLastTask moves the search's newest task to the list of tasks that any search may reuse.
func (s *search) freeLastTask() {
	t := s.lastTask
	s.lastTask = t.previous
	t.previous = s.freeTasks
	s.freeTasks = t
}
