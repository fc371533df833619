package check

import "github.com/wlmsim/wlmsim/sim/history"

// countFaults follows the injected faults that make the counting of throttled searches fail. The
// key is the name of a node, or "" for the faults that apply to all nodes.
type countFaults map[history.Sides]faultCount

// faultCount has the number of faults in force, and how often one has begun or ended. If the
// second number is the same at two moments, nothing has changed in between.
type faultCount struct{ active, changes int }

func (c countFaults) observe(e *history.Event) {
	if e.Fault.Kind != history.CountsFault && e.Fault.Kind != "" { // An old history does not record the kind.
		return
	}
	switch old := c[e.Fault.Nodes]; e.Kind {
	case history.FaultBegin:
		c[e.Fault.Nodes] = faultCount{old.active + 1, old.changes + 1}
	case history.FaultEnd:
		c[e.Fault.Nodes] = faultCount{old.active - 1, old.changes + 1}
	}
}

// on returns the faults that apply to a node.
func (c countFaults) on(node string) faultCount {
	own, all := c[history.Sides(node)], c[""]
	return faultCount{own.active + all.active, own.changes + all.changes}
}
