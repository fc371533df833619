package check

import (
	"strings"
	"time"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// How long the nodes may disagree about the membership after an event.
const (
	joinBound     = 10 * time.Second // a node has started: an election and a publication
	removalBound  = 30 * time.Second // a node has stopped: OpenSearch's three follower checks
	recoveryBound = time.Minute      // a fault has ended: a removal, and the node's return
)

// disruptions follows faults, crashes and restarts, which open the windows of shared limits for a
// bounded time. The zero value has seen none. An exploration counts steps instead of time, so
// there a window stays open until the execution ends.
type disruptions struct {
	began, now time.Duration // of the first event and of the last
	nodes      map[string]*nodeHistory
	// The faults that can delay the cluster state, and those of them that can lose a message.
	delaying, lossy faultPeriod
}

type nodeHistory struct {
	id                   string
	down, wiped, stalled bool
	agreedAt             time.Duration // when all nodes know of its last start or stop
}

// faultPeriod lasts while any of some faults is in force, and until the cluster has recovered.
type faultPeriod struct {
	active    int
	recovered time.Duration
}

func (p *faultPeriod) observe(e *history.Event) {
	if e.Kind == history.FaultBegin {
		p.active++
		return
	}
	p.active = max(0, p.active-1)
	p.recovered = e.At + recoveryBound
}

func (p *faultPeriod) lastsPast(t time.Duration) bool { return p.active > 0 || p.recovered > t }

func (d *disruptions) observe(e *history.Event) {
	if d.nodes == nil {
		d.nodes = map[string]*nodeHistory{}
		d.began = e.At
	}
	d.now = e.At
	switch e.Kind {
	case history.FaultBegin, history.FaultEnd:
		d.observeFault(e)
	case history.TimePassed:
		d.allowRecovery()
	case history.NodeCrashed, history.NodeStopped:
		n := d.node(e.Node)
		n.down, n.stalled = true, false
		n.agreedAt = e.At + removalBound
	case history.NodeStarted:
		if d.quorumAtRisk() { // there may have been no leader to remove the others
			d.allowRecovery()
		}
		n := d.node(e.Node)
		n.wiped = n.wiped || n.id != "" && n.id != e.Detail
		n.id, n.down = e.Detail, false
		if e.At > d.began { // not one of the initial nodes
			n.agreedAt = e.At + joinBound
		}
	}
}

// observeFault classifies a fault by its description. An unknown one may do anything.
func (d *disruptions) observeFault(e *history.Event) {
	verb, rest, _ := strings.Cut(e.Detail, " ")
	switch {
	case verb == "leadership":
		d.allowRecovery()
	case e.Incarnation > 0: // the node leaves, or applies no more states; this lasts until it stops
		d.node(e.Node).stalled = true
	case verb == "crash", rest == "away": // the node's own events follow
	case strings.HasPrefix(e.Detail, history.CountsFailOn):
	case strings.Contains(rest, "coordinator."), strings.Contains(rest, "datanode."): // delays only searches
	case verb == "disk", (verb == "delay" || verb == "hold") && !strings.HasSuffix(rest, string(probe.SharedGrant)):
		d.delaying.observe(e)
	default:
		d.delaying.observe(e)
		d.lossy.observe(e)
	}
}

// allowRecovery records a disruption without a duration.
func (d *disruptions) allowRecovery() { d.delaying.recovered = d.now + recoveryBound }

func (d *disruptions) node(name string) *nodeHistory {
	if d.nodes[name] == nil {
		d.nodes[name] = &nodeHistory{}
	}
	return d.nodes[name]
}

// unsettledSince reports whether a node's view of the membership may have been out of date at any
// time from t until now.
func (d *disruptions) unsettledSince(t time.Duration) bool {
	for _, n := range d.nodes {
		if n.stalled || n.agreedAt > t {
			return true
		}
	}
	return d.delaying.lastsPast(t) || d.quorumAtRisk()
}

func (d *disruptions) unsettled() bool { return d.unsettledSince(d.now) }

// mayBeRemoved reports whether an owner may take a node for gone. Another node's crash is no reason.
func (d *disruptions) mayBeRemoved(name string) bool {
	n := d.node(name)
	return n.down || n.stalled || n.agreedAt > d.now || d.delaying.lastsPast(d.now)
}

// quorumAtRisk reports whether half of the managers, named m1, m2 and so on, may have no vote.
func (d *disruptions) quorumAtRisk() bool {
	managers, lost := 0, 0
	for name, n := range d.nodes {
		if scenario.RoleOf(name) != cluster.Manager {
			continue
		}
		managers++
		if n.down || n.wiped {
			lost++
		}
	}
	return lost > 0 && 2*lost >= managers
}
