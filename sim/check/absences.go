package check

import (
	"slices"
	"time"

	"github.com/wlmsim/wlmsim/sim/history"
)

// absences records when each node was first absent from the cluster. A node is absent before it joins, when it
// stops or stalls, and when OpenSearch's failure detection declares it dead. A restart, or the start of a second
// process with the node's name, also counts as an absence.
//
// An absence is never forgotten, not even when the node returns. Most other nodes learn of the return by gossip,
// and faults anywhere in the cluster can delay that news for any length of time. The zero value is ready to use.
type absences struct {
	started []string                 // the nodes that have started at least once
	first   map[string]time.Duration // the time of each node's first absence
}

// observe records an event that shows a node's absence, and ignores other events.
func (a *absences) observe(e *history.Event, at time.Duration) {
	switch e.Kind {
	case history.NodeStarted: // A first start is not an absence, since the initial nodes know of each other.
		if slices.Contains(a.started, e.Node) {
			a.add(e.Node, at)
		} else {
			a.started = append(a.started, e.Node)
		}
	case history.NodeJoining, history.NodeCrashed, history.NodeStopped, history.NodeGivenUp:
		a.add(e.Node, at)
	case history.FaultBegin:
		if e.Fault.Kind == history.NodeStalled {
			a.add(e.Node, at)
		}
	}
}

func (a *absences) add(node string, at time.Duration) {
	if a.first == nil {
		a.first = map[string]time.Duration{}
	}
	if _, known := a.first[node]; !known {
		a.first[node] = at
	}
}

// wasAbsent reports whether a node has been absent at any time up to t. It also counts an absence that was
// recorded up to a second after t, because an absence can take effect before its event is recorded.
func (a *absences) wasAbsent(node string, t time.Duration) bool {
	first, known := a.first[node]
	return known && first <= t+time.Second
}
