package check

import "github.com/wlmsim/wlmsim/sim/history"

// counterFaults tracks the injected faults that make a node fail to count its throttled searches. The
// key is the name of a node, or "" for the faults that apply to all nodes.
type counterFaults map[history.Sides]faultActivity

// faultActivity is a snapshot of the faults that make a node's counts fail. active is the number of faults in force
// now. changes increases whenever such a fault begins or ends. So if two snapshots have the same value of changes,
// no fault began or ended between them.
type faultActivity struct{ active, changes int }

func (c counterFaults) observe(e *history.Event) {
	if !faultKinds[e.Fault.Kind].failsCounts {
		return
	}
	switch old := c[e.Fault.Nodes]; e.Kind {
	case history.FaultBegin:
		c[e.Fault.Nodes] = faultActivity{old.active + 1, old.changes + 1}
	case history.FaultEnd:
		c[e.Fault.Nodes] = faultActivity{old.active - 1, old.changes + 1}
	}
}

// on returns the sum of the faults on the named node and of those that apply to all nodes.
func (c counterFaults) on(node string) faultActivity {
	own, all := c[history.Sides(node)], c[""]
	return faultActivity{own.active + all.active, own.changes + all.changes}
}
