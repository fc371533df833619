package fastmodel

import (
	"time"

	"github.com/wlmsim/wlmsim/coordinator"
	"github.com/wlmsim/wlmsim/datanode"
	"github.com/wlmsim/wlmsim/internal/dispatch"
	"github.com/wlmsim/wlmsim/wlm"
)

// node is one node of the simulated cluster. It has a real throttle, and an imitation of the search
// thread pool of package datanode: a fixed number of workers and a bounded queue. The node's work as a
// coordinator and its work as a data node share that pool.
type node struct {
	*model
	name     string
	index    int // index is the node's position in the cluster state's list of nodes.
	throttle *wlm.Throttle
	// threads models the node's network threads. When a shard's response arrives, the search's next query is sent
	// either directly or by a task in the search pool. Which of the two depends on the thread that receives the
	// response; see [search.afterQuery].
	threads datanode.Threads
	copies  coordinator.Copies // copies chooses which copy of a shard the node queries when it acts as a coordinator.
	// resumes applies to searches that wait in the node's queue after they have requested a shared permit. If
	// several of them leave the queue at the same instant, it makes them continue one [dispatch.Tick] apart, as the
	// pool of a real node does.
	resumes dispatch.Spacer
	// serviceTimes generates the times that queries of this node's shards take. It has a separate generator for
	// each coordinator c, which is serviceTimes[c.index].
	serviceTimes []datanode.Draws

	workers     int
	busyWorkers int
	queue       []*task // These tasks wait for a worker, the oldest first.
	// averageService is an exponentially weighted moving average of how long the node's tasks take.
	averageService time.Duration
}

// hasManyIdleWorkers reports whether at least five workers are idle. The model then assumes that all
// requests on their way to the node will find a worker, in whatever order they arrive. So it does not
// schedule an event for each arrival. That shortcut saves most of a run's events.
func (n *node) hasManyIdleWorkers() bool { return n.busyWorkers+5 <= n.workers }

// submit hands a task to the node's search pool. The pool rejects it if the queue is full, starts it if
// a worker is idle, and otherwise queues it. As in OpenSearch, a task that only sends a search's next
// query ([phaseDeferredSend]) is never rejected.
func (n *node) submit(t *task) {
	switch {
	case dispatch.Rejects(len(n.queue), t.queueLenAtSend, n.file.Cluster.Queue, t.phase == phaseDeferredSend):
		t.rejected = true
		t.respond()
	case n.busyWorkers < n.workers:
		n.start(t)
	default:
		t.state = queued
		n.queue = append(n.queue, t)
	}
}

// start runs a task on an idle worker. A task without service time completes at once.
func (n *node) start(t *task) {
	if t.service <= 0 {
		n.complete(t)
		return
	}
	n.busyWorkers++
	t.state = running
	t.startedAt = n.now + t.skippedLatency
	n.after(t.service, t)
}

// finish completes a task whose service time is over, and gives its worker to the next queued task.
func (n *node) finish(t *task) {
	n.totalService += t.service
	n.complete(t)
	n.busyWorkers--
	n.startQueued()
}

// complete sends the response of a task that has run. The response also reports the node's queue length
// and its average service time.
func (n *node) complete(t *task) {
	n.updateAverage(t.service)
	t.queueLenAtFinish, t.averageAtFinish = len(n.queue), n.averageService
	t.respond()
}

// updateAverage includes one more task in the node's moving average of service times.
func (n *node) updateAverage(service time.Duration) {
	n.averageService += time.Duration(datanode.RecentWeight * float64(service-n.averageService))
}

// startQueued starts queued tasks while a worker is idle, and discards those that were cancelled.
func (n *node) startQueued() {
	for n.busyWorkers < n.workers && len(n.queue) > 0 {
		t := n.queue[0]
		n.queue = n.queue[1:]
		if t.state == abandoned {
			t.confirmCancel()
		} else {
			n.start(t)
		}
	}
}

// cancel handles the cancellation of a task. A running task frees its worker at once, but a queued
// task keeps its place in the queue until a worker reaches and discards it.
func (n *node) cancel(t *task) {
	switch t.state {
	case queued:
		t.state = abandoned
		return
	case running:
		n.totalService += max(0, n.now-t.startedAt)
		n.busyWorkers--
	}
	t.confirmCancel()
	n.startQueued()
}
