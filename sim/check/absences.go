package check

import (
	"time"

	"github.com/wlmsim/wlmsim/sim/history"
)

// absences records when each node was first absent from the cluster. A node is absent before it joins, when it stops
// or stalls, and when OpenSearch's failure detection declares it dead. A second process with its name counts too.
//
// An absence is never forgotten. Most nodes learn of a return by gossip, so faults on other nodes can hold up that news
// for any length of time. The zero value is ready to use.
type absences struct {
	// first has an entry for each node that has started. The time is valid once the node has been absent.
	first map[string]Time
}

// observe records an event that shows a node's absence, and ignores other events.
func (a *absences) observe(e *history.Event, at time.Duration) {
	switch e.Kind {
	case history.NodeStarted:
		if _, known := a.first[e.Node]; known {
			a.add(e.Node, Time{Elapsed: at, Valid: true})
		} else {
			a.add(e.Node, Time{}) // The initial nodes know of each other from the start.
		}
	case history.NodeJoining, history.NodeCrashed, history.NodeStopped, history.NodeGivenUp:
		a.add(e.Node, Time{Elapsed: at, Valid: true})
	case history.FaultBegin:
		if e.Fault.Kind == history.NodeStalled {
			a.add(e.Node, Time{Elapsed: at, Valid: true})
		}
	}
}

func (a *absences) add(node string, at Time) {
	if a.first == nil {
		a.first = map[string]Time{}
	}
	if !a.first[node].Valid {
		a.first[node] = at
	}
}

// wasAbsent reports whether a node has been absent at any time up to t. Like a fault, an absence can take effect up to
// a second before its event.
func (a *absences) wasAbsent(node string, t time.Duration) bool {
	first := a.first[node]
	return first.Valid && first.Elapsed <= t+time.Second
}
