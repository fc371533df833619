package explore

import (
	"time"

	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/netsim"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// timeThread is the thread in which time passes. It exists if there are faults and
// several managers, since another manager can be elected meanwhile.
const timeThread = "cluster.time"

const (
	// maxPassed bounds the steps of timeThread while other threads are ready.
	maxPassed = 2
	// passing is how much time passes in a step unless something happens before. It is
	// enough to elect the next manager.
	passing = 10 * time.Second
)

// hasFaults reports whether the program has faults other than transfers of the
// leadership.
func hasFaults(e *scenario.Explore) bool {
	for _, actor := range append([]scenario.Actor{{Actions: e.Before}}, e.Actors...) {
		for i := range actor.Actions {
			if a := &actor.Actions[i]; a.Disturbs() && a.Lead == nil {
				return true
			}
		}
	}
	return false
}

// nodeState says whether the steps of a node are explored.
type nodeState uint8

const (
	up         nodeState = iota
	crashed              // its goroutines no longer matter
	restarting           // until it has caught up, its steps are not explored
)

// markNodes updates the states of the nodes that an action is about to crash or
// restart.
func (x *execution) markNodes(a *scenario.Action) {
	x.mu.Lock()
	defer x.mu.Unlock()
	if a.End != nil {
		for _, name := range x.crashes[a.End.Of] {
			if x.down[name] == crashed && (a.End.Node == "" || a.End.Node == name) {
				x.down[name] = restarting
			}
		}
	}
	if a.Crash == nil {
		return
	}
	names := []string{a.Crash.Node}
	switch a.Crash.Node {
	case scenario.All:
		names = x.cluster.Nodes()
	case scenario.Leader:
		if names[0] = x.cluster.Leader(); names[0] == "" {
			return // without a leader nothing happens
		}
	}
	for _, name := range names {
		if x.down[name] == up {
			x.down[name] = crashed
			x.crashes[a.Crash.ID] = append(x.crashes[a.Crash.ID], name)
			x.crashes[scenario.AllCrashes] = append(x.crashes[scenario.AllCrashes], name)
		}
	}
}

// releaseCrashed releases the goroutines that wait on crashed nodes.
func (x *execution) releaseCrashed() {
	x.mu.Lock()
	defer x.mu.Unlock()
	for thread, waiting := range x.parked {
		alive := waiting[:0]
		for _, one := range waiting {
			if x.down[one.node] == up {
				alive = append(alive, one)
				continue
			}
			close(one.turn)
		}
		x.parked[thread] = alive
	}
	for _, id := range x.holding {
		for name, gone := range x.holds[id].crashed {
			if x.down[name] != up {
				close(gone)
				delete(x.holds[id].crashed, name)
			}
		}
	}
}

// exploreRestarted resumes the exploration of restarted nodes that have caught up.
func (x *execution) exploreRestarted() {
	x.mu.Lock()
	var names []string
	for name, is := range x.down {
		if is == restarting {
			names = append(names, name)
		}
	}
	x.mu.Unlock()
	for _, name := range names {
		if n, err := x.cluster.Node(name); err == nil && n.CaughtUp() {
			x.mu.Lock()
			delete(x.down, name)
			x.mu.Unlock()
		}
	}
}

// heal ends all faults.
func (x *execution) heal() {
	x.healed = true
	x.mu.Lock()
	for name := range x.down {
		x.down[name] = restarting
	}
	x.mu.Unlock()
	x.cluster.Heal()
}

// letTimePass lets time pass while other threads are ready. Messages that are held stay
// held. New ones arrive by themselves, unless a held one on their stream is before
// them.
func (x *execution) letTimePass() {
	x.timeSteps++
	x.note(x.time, history.Event{Kind: timePassed})
	network := x.cluster.Network()
	network.HoldBack(func(string, string, int, netsim.Kind) bool { return false })
	x.await(passing)
	network.HoldBack(x.explored)
}

// timePassed is the kind of the event for a step of timeThread.
const timePassed = history.TimePassed
