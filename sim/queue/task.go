package queue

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

	shard       *shard        // The task queries or fetches from this shard. It is nil in other phases.
	otherCopies []string      // If the target rejects a query, these nodes with a copy of the shard are tried next.
	sendNextTo  *node         // After a task of [phaseDeferredSend], the next query is sent to this node.
	service     time.Duration // The task occupies a worker for this long. Only queries take any time.
	timedOut    bool          // The search's timeout cut the service time short.
	rejected    bool          // The target rejected the task because its queue was full.

	sentAt     time.Duration // The coordinator sent the request at this time.
	startedAt  time.Duration // A worker began the task at this time, or would have if its request's latency had not been skipped.
	responseAt time.Duration // The response reaches the coordinator at this time.
	// skippedLatency is the request's network latency if the task started without waiting for it.
	// The response is then delayed by that much instead; see [task.sendWithLatency].
	skippedLatency time.Duration

	// queueLenAtSend is set if a worker of the target node itself submits the task. It is the queue
	// length that this worker saw before it took its next task, and can make the pool reject this one.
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
	// phaseResume continues a search on its coordinator after it has requested a shared permit from
	// another node; see [wlm.Permit.Handoff].
	phaseResume
	// phaseDeferredSend sends the search's next query from the coordinator's pool, instead of from
	// the network thread that received a response; see [datanode.Threads].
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
// If the target has many idle workers, the task is not expected to queue, so its arrival needs no
// event. It starts now, and the latency is added to that of its response. The coordinator then gets
// the response at the same time as it would have otherwise.
func (t *task) sendWithLatency(latency time.Duration) {
	t.state, t.sentAt = sent, t.now
	t.addInFlight(1)
	if t.target.hasSpareWorkers() {
		t.skippedLatency = latency
		t.target.submit(t)
	} else {
		t.after(latency, t)
	}
}

// addInFlight changes the coordinator's count of shard requests in flight to the target node.
// Adaptive replica selection avoids nodes that have many.
func (t *task) addInFlight(delta int) {
	if t.hasReplicas && t.shard != nil {
		t.coordinator.copies.Pending(t.target.name, delta)
	}
}

// respond sends the response of a finished or rejected task to the coordinator.
//
// Most shard responses trigger nothing, because the search is still waiting for others. To save an
// event, such a response is folded: it is handled now, and only its arrival time is kept. A response
// gets an event of its own if the time of its arrival matters:
//
//   - It is the last one that the search waits for.
//   - The task took no time, so the search may still be sending its other tasks.
//   - The task was rejected, so another copy of the shard may be tried.
//   - It may let the coordinator send a query that was held back.
//   - The coordinator's pool is busy, and the response may add a task to its queue.
func (t *task) respond() {
	s := t.search
	t.state, t.responseAt = responding, s.now+t.skippedLatency+s.latency(t.target, s.coordinator)
	if t.rejected {
		t.responseAt += dispatch.Tick // A rejection comes after all else that happens at its instant.
	}
	if s.outstanding <= 1 || t.service <= 0 || t.rejected || s.class.holdsBackQueries || !s.coordinator.hasSpareWorkers() {
		s.after(t.responseAt-s.now, t)
		return
	}
	s.lastFoldedArrival = max(s.lastFoldedArrival, t.responseAt)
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
	case t.outstanding == 1 && t.now < t.lastFoldedArrival && !t.cancelled:
		// This response would let the search continue, but one that was handled ahead of its
		// arrival is still on its way. The search has to wait for that one too.
		t.after(t.lastFoldedArrival-t.now, t)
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
	if t.phase == phaseDeferredSend { // The search does not count such a task as outstanding.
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
