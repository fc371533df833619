package explore

import (
	"cmp"
	"slices"
	"time"

	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/scenario"
	simworld "github.com/wlmsim/wlmsim/sim/world"
)

// start starts a client.
func (x *execution) start(f func()) {
	x.mu.Lock()
	x.running++
	x.mu.Unlock()
	x.worker.spawn(func() {
		f()
		x.mu.Lock()
		x.running--
		x.mu.Unlock()
		x.notify()
	})
}

// enqueue adds a goroutine that starts later in the current step, when all others are blocked.
func (x *execution) enqueue(f func()) {
	x.mu.Lock()
	free := x.free
	if !free {
		x.unstarted = append(x.unstarted, f)
	}
	x.mu.Unlock()
	if free {
		x.worker.spawn(f)
	}
	x.notify()
}

// startEnqueued starts the oldest of those goroutines. It returns false if there is none.
func (x *execution) startEnqueued() bool {
	x.mu.Lock()
	if len(x.unstarted) == 0 {
		x.mu.Unlock()
		return false
	}
	f := x.unstarted[0]
	x.unstarted = x.unstarted[1:]
	x.mu.Unlock()
	x.worker.spawn(f)
	return true
}

// prepare carries out an action of before:. It returns when the action has ended or
// holds its permit.
func (x *execution) prepare(a *scenario.Action) {
	ended := false
	x.start(func() {
		x.carryOut(noThread, a, false)
		x.mu.Lock()
		ended = true
		x.mu.Unlock()
	})
	x.wait(func() bool {
		return ended || a.Search != nil && x.holds[a.Search.ID] != nil && x.holds[a.Search.ID].arrived
	})
}

// act carries out the actions of an actor. Actions that reach the node together are one
// step.
func (x *execution) act(thread int) {
	a := &x.actors[thread]
	x.worker.adopt(thread)
	for i := range a.actions {
		if i == 0 || !a.together {
			x.park(thread, place{}, "before its next action")
		}
		x.mu.Lock()
		stopped := x.stopped
		x.mu.Unlock()
		if stopped {
			return
		}
		x.carryOut(thread, &a.actions[i], a.together)
	}
	if a.together {
		if err := x.cluster.Sync(); err != nil {
			panic(err) // impossible: the applier's queue has room for all changes of a program
		}
	}
	x.mu.Lock()
	x.ended[thread] = true
	x.mu.Unlock()
}

// carryOut carries out an action. The cluster records requests; other actions are
// recorded here.
func (x *execution) carryOut(thread int, a *scenario.Action, together bool) {
	request := a.Request() != nil
	if !request {
		x.note(thread, history.Event{Kind: history.WriteBegin, Detail: a.String()})
	}
	x.markNodes(a)
	err := x.cluster.Execute(a, together)
	switch {
	case a.Search != nil:
		x.open(a.Search.ID)
	case a.Crash != nil:
		x.releaseCrashed()
	}
	if !request && err != nil {
		x.note(thread, history.Event{Kind: history.WriteEnd, Detail: err.Error()})
	}
}

// open ends the hold of a search.
func (x *execution) open(id string) {
	x.mu.Lock()
	defer x.mu.Unlock()
	if h := x.holds[id]; h != nil && !h.opened {
		h.opened = true
		close(h.open)
		if h.arrived {
			x.held--
		}
	}
}

// park waits until a thread is chosen. If several goroutines of one request wait, as in
// a search on several shards, they take their steps in the order of their places. The
// order of their arrival depends on Go's scheduler.
func (x *execution) park(thread int, at place, where string) {
	x.mu.Lock()
	if x.free || x.down[at.node] != up {
		x.mu.Unlock()
		return
	}
	turn := make(chan struct{})
	waiting := x.parked[thread]
	i, _ := slices.BinarySearchFunc(waiting, at, func(p parked, at place) int { return p.compare(at) })
	x.parked[thread] = slices.Insert(waiting, i, parked{at, turn, where})
	x.mu.Unlock()
	x.notify()
	<-turn
}

// Reach implements [probe.Hook]. It waits until the event's thread is chosen.
func (x *execution) Reach(e probe.Event) {
	x.mu.Lock()
	skip := !x.observing || x.down[e.Node] != up || e.Node == simworld.Elsewhere
	x.mu.Unlock()
	if skip {
		return
	}
	if x.reached != nil {
		x.reached(e.Step)
	}
	if thread := x.threadOf(e.Node, e.Search, string(e.Step)); thread != noThread {
		where := ""
		if x.traced {
			where = "at " + nodeCallers(1)[0]
		}
		x.worker.adopt(thread)
		x.park(thread, place{e.Step, e.Search, e.Node}, where)
	}
	if e.Step == probe.DataNodeAnswer {
		x.holdPermit(e.Search, e.Node)
	}
}

// holdPermit blocks a search with hold: true at a data node.
func (x *execution) holdPermit(search, node string) {
	x.mu.Lock()
	h := x.holds[search]
	if h == nil || h.opened || x.down[node] != up {
		x.mu.Unlock()
		return
	}
	if !h.arrived {
		h.arrived = true
		x.held++
	}
	crashed := h.crashed[node]
	if crashed == nil {
		crashed = make(chan struct{})
		h.crashed[node] = crashed
	}
	x.mu.Unlock()
	x.notify()
	select {
	case <-h.open:
	case <-crashed:
	}
}

// Event implements [simworld.Explorer].
func (x *execution) Event(e history.Event) {
	if thread := x.threadOf(e.Node, e.Search, e.Kind); thread != noThread || e.Node != simworld.Elsewhere {
		x.note(thread, e)
	}
}

func (x *execution) note(thread int, e history.Event) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.events = append(x.events, event{thread, e})
}

// record records the events of the step: first those of its thread, then those of other
// threads that went on because of it.
func (x *execution) record() {
	x.mu.Lock()
	defer x.mu.Unlock()
	place := func(e event) int {
		switch e.thread {
		case x.last:
			return -1
		case noThread:
			return len(x.threads)
		}
		return e.thread
	}
	slices.SortStableFunc(x.events, func(a, b event) int { return cmp.Compare(place(a), place(b)) })
	for i := 1; i < len(x.events); i++ { // the data node can answer before the coordinator gets to its next step
		for k := i; k > 0 && x.events[k].Kind == string(probe.FannedOut) && x.events[k-1].Kind == string(probe.DataNodeAnswer) && x.events[k-1].Search == x.events[k].Search; k-- {
			x.events[k], x.events[k-1] = x.events[k-1], x.events[k]
		}
	}
	for _, e := range x.events { // the checks must see a crash before what the dying node still does
		if e.Kind == history.NodeCrashed {
			x.cluster.Record(e.Event)
		}
	}
	for _, e := range x.events {
		if e.Kind != history.NodeCrashed {
			x.cluster.Record(e.Event)
		}
		if x.traced && x.Now() > 0 {
			e.At = time.Duration(x.Now())
			e.Version -= min(e.Version, x.base)
			x.trace = append(x.trace, e)
		}
	}
	x.events = x.events[:0]
}
