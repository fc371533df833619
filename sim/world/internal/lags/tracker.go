package lags

import (
	"sync"
	"time"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/wlm"
)

// Node is a running node.
type Node interface {
	// State returns the cluster state that the node has published last.
	State() *cluster.State
}

// Tracker follows the appliers of one cluster. It is safe for concurrent use.
type Tracker struct {
	switches wlm.Switches

	mu        sync.Mutex
	newest    *cluster.State       // No node has published a later state.
	leader    string               // This node has proposed the latest change.
	nodes     map[string]*progress // The key is the name of a running node.
	pending   map[string][]*update // The key is the ID of a group.
	used      []*outdatedLimit     // Searches have met these limits.
	miscounts []*miscount
	failed    failedCounts
}

// progress says how far a node has applied the cluster's states.
type progress struct {
	name string
	step probe.Step // The applier has reached this step last.
	// The node's searches meet the limits of the state enforced, and its listeners have all seen the state
	// notified. The first is normally the one that the node has published.
	enforced, notified *cluster.State
	lag                *span // This is the current registration lag, or nil.

	// The keys are the IDs of groups.
	outdated  map[string]*outdatedLimit
	miscounts map[string]*miscount // These are of the current lag.
}

// span is a period of time. Its end is zero while it lasts.
type span struct{ from, to time.Time }

// length returns for how long a span has lasted so far.
func (s span) length() time.Duration {
	if s.to.IsZero() {
		return time.Since(s.from)
	}
	return s.to.Sub(s.from)
}

// New returns a tracker for a cluster whose nodes have the given switches.
func New(switches wlm.Switches) *Tracker {
	return &Tracker{
		switches: switches, newest: cluster.Empty(), nodes: map[string]*progress{}, pending: map[string][]*update{},
		failed: failedCounts{nodes: map[string]bool{}, groups: map[string]bool{}},
	}
}

// SawStep must be called with each step that a running node reaches.
func (t *Tracker) SawStep(e *probe.Event, node Node) {
	switch e.Step {
	case probe.ClusterProposed, probe.ApplierReceived, probe.ApplierPublished, probe.ApplierNotify,
		probe.MapWriteBegin, probe.MapWriteEnd, probe.ApplierNotified, probe.CoordinatorRead, probe.Counted:
	default:
		return
	}
	published := node.State()
	t.mu.Lock()
	defer t.mu.Unlock()
	n := t.progressLocked(e.Node, published)
	switch e.Step {
	case probe.ClusterProposed:
		t.leader = e.Node
	case probe.CoordinatorRead:
		t.useLocked(n, e.Group)
	case probe.Counted:
		t.countLocked(n, e.Group, e.Detail)
	default:
		t.advanceLocked(n, e.Step, published)
	}
}

// SawHeader must be called when a node gets a search whose header names a group. The search's steps do not
// name a group that the node has not heard of yet.
func (t *Tracker) SawHeader(node, group string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if n := t.nodes[node]; n != nil {
		t.useLocked(n, group)
	}
}

// NodeEnded must be called when a node has crashed or stopped.
func (t *Tracker) NodeEnded(node string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	n := t.nodes[node]
	if n == nil {
		return
	}
	n.endLag()
	for _, o := range n.outdated {
		o.to = time.Now()
	}
	delete(t.nodes, node)
}

// progressLocked returns the progress of a node. One that has just started begins at its published state.
func (t *Tracker) progressLocked(name string, published *cluster.State) *progress {
	n := t.nodes[name]
	if n == nil {
		t.publishLocked(published)
		n = &progress{
			name: name, enforced: t.newest, notified: published,
			outdated: map[string]*outdatedLimit{}, miscounts: map[string]*miscount{},
		}
		t.nodes[name] = n
		t.enforceLocked(n, published)
	}
	return n
}

// advanceLocked handles a step of a node's applier.
func (t *Tracker) advanceLocked(n *progress, step probe.Step, published *cluster.State) {
	switch {
	case step == probe.ApplierPublished:
		n.lag = &span{from: time.Now()}
		t.publishLocked(published)
		// With this switch, the cluster's first limit only applies once the throttle's listener starts.
		if t.switches.Gate != wlm.GateListener || n.notified.Limited() {
			t.enforceLocked(n, published)
		}
	case n.step != probe.ApplierPublished: // The throttle's listener is the first, so it has run by now.
		t.enforceLocked(n, published)
	}
	if step == probe.ApplierNotified {
		n.notified = published
		n.endLag()
	}
	n.step = step
}

func (n *progress) endLag() {
	if n.lag != nil {
		n.lag.to = time.Now()
		n.lag = nil
	}
	clear(n.miscounts)
}
