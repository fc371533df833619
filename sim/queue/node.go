package queue

import (
	"context"
	"slices"
	"time"

	"github.com/wlmsim/wlmsim/coordinator"
	"github.com/wlmsim/wlmsim/datanode"
	"github.com/wlmsim/wlmsim/wlm"
)

// node has the search pool of a node, which coordinators and data nodes share, and the throttle.
// The pool follows that of package datanode.
type node struct {
	*model
	name     string
	number   int
	workers  int
	throttle *wlm.Throttle
	copies   coordinator.Copies
	draws    []datanode.Draws // by the number of the coordinator

	busy    int // workers
	waiting []*task
	average time.Duration // of service times
	worked  time.Duration
}

// task is the work for one shard.
type task struct {
	*call
	shard    *shard
	service  time.Duration
	state    state
	rejected bool
	late     bool // its work was cut short by the timeout of the search
}

type state uint8

const (
	planned state = iota
	queued
	running
	ended
)

// hasRoom reports whether so many workers are free, and some more. Then it does not matter in
// which order the messages arrive that are on their way.
func (n *node) hasRoom(tasks int) bool { return n.busy+tasks+4 <= n.workers }

// submit starts or queues tasks of a call, up to its limit.
func (n *node) submit(c *call) {
	for ; c.next < len(c.tasks) && (c.limit <= 0 || c.active < c.limit); c.next++ {
		t := &c.tasks[c.next]
		switch {
		case n.busy < n.workers && t.service <= 0:
			n.complete(t)
		case n.busy < n.workers:
			c.active++
			n.start(t)
		case len(n.waiting) < n.file.Cluster.Queue:
			c.active++
			t.state = queued
			n.waiting = append(n.waiting, t)
		default:
			t.state, t.rejected, c.rejects = ended, true, true
		}
	}
	if c.active == 0 && !c.answered {
		c.answer()
	}
}

func (n *node) start(t *task) {
	n.busy++
	t.state = running
	n.after(t.service, t)
}

// happen ends a task after its service time.
func (t *task) happen() {
	if t.state != running { // cancelled
		return
	}
	n := t.on
	n.worked += t.service
	n.complete(t)
	t.active--
	n.busy--
	n.dispatch()
	n.submit(t.call)
}

func (n *node) complete(t *task) {
	t.state, t.behind = ended, len(n.waiting)
	n.record(t.service)
	t.average = n.average
}

// record adds the time of a task to the average.
func (n *node) record(service time.Duration) {
	n.average += time.Duration(datanode.RecentWeight * float64(service-n.average))
}

// dispatch starts waiting tasks on free workers.
func (n *node) dispatch() {
	for n.busy < n.workers && len(n.waiting) > 0 {
		t := n.waiting[0]
		n.waiting = n.waiting[1:]
		if t.service > 0 {
			n.start(t)
			continue
		}
		n.complete(t)
		t.active--
		n.submit(t.call)
	}
}

// cancel frees the workers and the places in the queue of a call.
func (n *node) cancel(c *call) {
	c.answered = true
	for i := range c.tasks {
		t := &c.tasks[i]
		switch t.state {
		case running:
			n.busy--
		case queued:
			n.waiting = slices.DeleteFunc(n.waiting, func(other *task) bool { return other == t })
		}
		t.state = ended
	}
	c.next = len(c.tasks)
	n.dispatch()
}

// owners implements [wlm.Owners].
type owners struct{ *node }

// Acquire implements [wlm.Owners].
func (o owners) Acquire(_ context.Context, owner string, r wlm.SharedRequest) (wlm.SharedAnswer, error) {
	to := o.nodes[owner]
	o.asked += o.latency(o.node, to) + o.latency(to, o.node)
	return to.throttle.Grant(r, time.Time{}), nil
}

// Release implements [wlm.Owners].
func (o owners) Release(owner string, r wlm.SharedRequest) {
	to := o.nodes[owner]
	o.after(o.latency(o.node, to), action(func() { to.throttle.Return(r) }))
}
