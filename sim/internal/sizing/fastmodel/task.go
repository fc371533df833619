package fastmodel

import (
	"time"

	"github.com/wlmsim/wlmsim/internal/dispatch"
)

// task is one piece of a search that needs a worker of a node's search pool, such as the query of
// one shard. It also stands for the request that carries it to that node, and for the response.
type task struct {
	*search
	phase    phase
	state    taskState
	target   *node // The task runs in this node's search pool.
	previous *task // previous links the list of a search's tasks, or the list of free tasks.

	// shard is the shard that the task queries or fetches from. It is nil for all other tasks, and for
	// the one task that stands for the fetches from several nodes; see [search.fetch].
	shard       *shard
	otherCopies []string // If the target rejects a query, these nodes with a copy of the shard are tried next.
	// sendNextTo is only set in a task whose job is to send the search's next query
	// ([phaseDeferredSend]). It is the node that gets that query.
	sendNextTo *node
	service    time.Duration // The task occupies a worker for this long. Only queries take any time.
	timedOut   bool          // The search's timeout cut the service time short.
	rejected   bool          // The target rejected the task because its queue was full.

	sentAt     time.Duration // The coordinator sent the request at this time.
	startedAt  time.Duration // This is when a worker began the task, plus any skippedLatency.
	responseAt time.Duration // The response reaches the coordinator at this time.
	// To save an event, a task for a node with many idle workers starts as soon as it is sent.
	// skippedLatency is then the time that its request should have spent on the network, and the
	// response is delayed by that much instead. It is 0 for other tasks. See [task.sendWithLatency].
	skippedLatency time.Duration

	// queueLenAtSend is only set if a worker of the target node submits this task to that node's own pool. It is
	// the queue length that the worker saw, and the pool rejects the task if the queue was full then. The current
	// length would be wrong: a real worker submits the task before it takes its next task from the queue, whereas
	// the model may already have taken that next task.
	queueLenAtSend int
	// The response reports the target's queue length and average service time as they were when the
	// task finished. The coordinator uses them for adaptive replica selection.
	queueLenAtFinish int
	averageAtFinish  time.Duration
}

// phase says which part of a search a task performs.
type phase uint8

const (
	phaseQuery phase = iota // The task searches one shard.
	phaseFetch              // The task loads the documents of a shard's hits.
	phaseMerge              // The task merges the shards' results on the coordinator.
	// A task of phaseResume continues a search in its coordinator's pool, after the search has requested
	// a shared permit from another node; see [wlm.Permit.Handoff].
	phaseResume
	// A task of phaseDeferredSend sends a search's next shard query. OpenSearch normally does that on
	// the network thread that received the previous response, but sometimes passes it to the
	// coordinator's search pool; see [datanode.Threads].
	phaseDeferredSend
)

// taskState says how far a task has come.
type taskState uint8

const (
	unsent     taskState = iota // The coordinator has not sent the request yet.
	sent                        // The request is on its way to the target node.
	queued                      // The task waits in the target's queue for a worker.
	abandoned                   // The task was cancelled, but stays in the queue until a worker discards it.
	running                     // The task occupies a worker.
	responding                  // The response is on its way to the coordinator.
	ended                       // The coordinator has handled the response, or the task was cancelled.
)

// newTask returns an unsent task whose response the search will wait for. It reuses a free task if
// there is one, because a run can have many millions.
func (s *search) newTask(target *node, p phase) *task {
	t := s.freeTasks
	if t == nil {
		t = &task{}
	}
	s.freeTasks = t.previous
	*t = task{search: s, target: target, phase: p, previous: s.lastTask}
	s.lastTask = t
	s.outstanding++
	return t
}

// send sends a task from the search's coordinator to its target node.
func (t *task) send() { t.sendWithLatency(t.latency(t.coordinator, t.target)) }

// sendWithLatency sends a task in a request that takes the given time to reach the target node.
//
// If the target has at least five idle workers, the task is not expected to queue, so the model saves
// the event for its arrival. The task starts now, and the latency is added to that of its response. The
// coordinator then gets the response at the same time as it would have otherwise.
func (t *task) sendWithLatency(latency time.Duration) {
	t.state, t.sentAt = sent, t.now
	t.addInFlight(1)
	if t.target.hasManyIdleWorkers() {
		t.skippedLatency = latency
		t.target.submit(t)
	} else {
		t.after(latency, t)
	}
}

// addInFlight adds delta to the coordinator's count of shard requests in flight to the target node. When
// a shard has several copies, the coordinator avoids the nodes with a high count. The count is not kept
// if no index has replicas.
func (t *task) addInFlight(delta int) {
	if t.hasReplicas && t.shard != nil {
		t.coordinator.copies.Pending(t.target.name, delta)
	}
}

// respond sends the response of a finished or rejected task to the coordinator.
//
// Most shard responses trigger nothing, because the search is still waiting for others. To save an
// event, such a response is handled now, ahead of its arrival, and the search only notes when it would
// arrive. A response gets an event of its own in these cases, where the time of its arrival matters:
//
//   - It is the last one that the search waits for.
//   - The task took no time, so the search may still be sending its other tasks.
//   - The task was rejected, so another copy of the shard may be tried.
//   - It may let the coordinator send a query that max_concurrent_shard_requests held back.
//   - The coordinator has fewer than five idle workers. Any task that the response adds to its pool
//     might then have to wait.
func (t *task) respond() {
	s := t.search
	t.state = responding
	t.responseAt = s.now + t.skippedLatency + s.latency(t.target, s.coordinator)
	if t.rejected {
		// The tiny delay orders a rejection after all other events of the same instant, as on a real
		// node.
		t.responseAt += dispatch.Tick
	}
	if s.outstanding <= 1 || t.service <= 0 || t.rejected ||
		s.class.holdsBackQueries || !s.coordinator.hasManyIdleWorkers() {
		s.after(t.responseAt-s.now, t)
		return
	}
	s.lastCountedArrival = max(s.lastCountedArrival, t.responseAt)
	t.handleResponse()
}

// fire advances a task by one step. Depending on its state, the request has reached the target
// node, the service time is over, or the response has reached the coordinator.
func (t *task) fire() {
	switch {
	case t.state == ended: // The task was cancelled after this event was scheduled.
	case t.state == sent:
		t.target.submit(t)
	case t.state == running:
		t.target.finish(t)
	case t.outstanding == 1 && t.now < t.lastCountedArrival && !t.cancelled:
		// Delay this response until lastCountedArrival. It is the only response that the search has not handled
		// yet, so it would start the search's next stage. But to save events, [task.respond] handles most responses
		// as soon as they are sent, and one of those has not reached the coordinator yet.
		t.after(t.lastCountedArrival-t.now, t)
	default:
		t.handleResponse()
	}
}

// handleResponse ends a task and lets its search continue, unless the search has ended or was cancelled.
func (t *task) handleResponse() {
	s := t.search
	t.state = ended
	if s.done || s.cancelled {
		return
	}
	if t.phase == phaseDeferredSend {
		// This task is not a request to a shard. Its only job is to send the search's next query. It was never
		// added to the two counts that are lowered below, so return before them.
		s.sendHeldQuery(t.sendNextTo, t.queueLenAtFinish)
		return
	}
	t.addInFlight(-1)
	s.outstanding--
	switch t.phase {
	case phaseQuery:
		s.afterQuery(t)
	case phaseResume:
		s.afterResume(t)
	case phaseMerge:
		s.fetch(t)
	default:
		s.afterFetch(t)
	}
}
