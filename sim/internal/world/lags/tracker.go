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

// Tracker follows which cluster state each node of one cluster has applied, and records how a node's lag
// affects its searches. It is safe for concurrent use.
type Tracker struct {
	switches wlm.Switches

	mu        sync.Mutex
	newest    *cluster.State       // the newest state that any node has published
	leader    string               // the node that has proposed the latest change
	nodes     map[string]*progress // The key is the name of a running node.
	pending   map[string][]*update // the updates that no node has published yet, by the ID of their group
	used      []*outdatedLimit     // the outdated limits under which searches have run
	miscounts []*miscount
	failed    failedCounts
}

// progress says how far a node has applied the cluster's states.
type progress struct {
	name string
	step probe.Step // step is the latest point in its code that the node's cluster state applier has reached.
	// enforced is the state whose limits the node applies to searches. That is normally the state that it
	// has published. notified is the latest state that all its listeners have seen.
	enforced, notified *cluster.State
	lag                *span // lag lasts from publishing a state until all listeners have seen it. It is nil otherwise.

	// The keys are the IDs of groups.
	outdated  map[string]*outdatedLimit
	miscounts map[string]*miscount // only those of the period in lag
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

// SawStep must be called each time that a running node reaches a [probe.Step], a named point in its code.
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

// SawHeader must be called when a node gets a search whose header names a group. [Tracker.SawStep] is not
// enough, because a search's events omit its group if the node has not heard of that group yet.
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

// progressLocked returns the progress of a node. For a node that has just started, it creates the entry
// from the node's published state.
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

// advanceLocked updates a node's progress when its cluster state applier reaches step, a named point in its code.
func (t *Tracker) advanceLocked(n *progress, step probe.Step, published *cluster.State) {
	switch {
	case step == probe.ApplierPublished:
		n.lag = &span{from: time.Now()}
		t.publishLocked(published)
		// With [wlm.GateListener], the cluster's first limit does not apply when it is published, but only
		// once the throttle's listener runs.
		if t.switches.Gate != wlm.GateListener || n.notified.Limited() {
			t.enforceLocked(n, published)
		}
	// Once the throttle's listener, which is the first, has started, the node enforces the published state. The
	// applier reports one more step after ApplierPublished before it calls that listener. n.step is still the
	// previous step, so this case skips that one step and matches all later ones.
	case n.step != probe.ApplierPublished:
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
