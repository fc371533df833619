package control

import (
	"net"

	"github.com/wlmsim/wlmsim/coordinator/rest"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// Observer follows the requests and faults of a cluster whose nodes run in this process.
type Observer interface {
	// Front wraps a node's cluster API and searcher, like node.Config.Front. It is called at each start of a node.
	Front(node string, c rest.Cluster, s rest.Searcher) (rest.Cluster, rest.Searcher)
	// Listener wraps a node's HTTP listener, below TLS and any faults.
	Listener(node string, l net.Listener) net.Listener
	// FaultBegins is called just before a fault takes effect. fault is the scenario step that would inject it,
	// with the planned duration of a pause, a link fault or a hold. key identifies the fault for FaultEnds. A node that
	// leaves is reported twice with the same key: when it begins to leave, and when it shuts down. A node that dies by
	// itself is reported afterwards, as a crash.
	FaultBegins(key any, fault scenario.Action)
	// FaultEnds reports the end of the fault with that key.
	FaultEnds(key any)
}

// Observe makes a controller report its faults to o.
func (c *Controller) Observe(o Observer) { c.observer.Store(&o) }

func (c *Controller) reportBegin(key any, fault scenario.Action) {
	if o := c.observer.Load(); o != nil {
		(*o).FaultBegins(key, fault)
	}
}

func (c *Controller) reportEnd(key any) {
	if o := c.observer.Load(); o != nil {
		(*o).FaultEnds(key)
	}
}

// action returns the scenario step that injects the fault.
func (f *Fault) action() scenario.Action {
	switch {
	case f.hold != nil:
		return scenario.Action{Delay: &scenario.Delay{Step: f.Step, Node: f.on.Name, Group: f.heldGroup}}
	case f.isPause():
		return scenario.Action{Pause: &scenario.Pause{Node: f.on.Name}}
	}

	link := &scenario.Link{OneWay: f.link.OneWay}
	for _, nodes := range f.link.Sides {
		link.Sides = append(link.Sides, scenario.Side{Nodes: nodes})
	}
	if path := f.link.Path; path.Blocked {
		link.Loss = 1
	} else {
		link.Latency = &scenario.Range{Min: scenario.Duration(path.MinLatency), Max: scenario.Duration(path.MaxLatency)}
	}
	return scenario.Action{Link: link}
}
