package world

import (
	"slices"

	"github.com/wlmsim/wlmsim/sim/history"
)

// The invariant checks tolerate some violations while a known cause lasts, such as a node's join. Such a period is
// called an excuse. The history's events show most causes, but not all of them, and not always their end. This
// file tells the checks the rest, always through [scenarioCluster.tellChecks].

// tellChecks shows an event to this cluster's invariant checks, without adding it to the history. Most such events
// begin or end a period in which the checks tolerate a violation. It does nothing in an exploration, whose other
// events reach the checks only later, and in which such periods never expire.
func (sc *scenarioCluster) tellChecks(e history.Event) {
	if !sc.w.mode.scheduled {
		sc.w.record.showChecks(sc.checks, e)
	}
}

// tellIfJoined tells the invariant checks if the node with this name is now a full member: it is ready, it is not
// leaving, it still applies cluster states, the committed state lists it, and no other running node claims its name.
// The checks then stop tolerating the effects of its join, of its lost disk or of a second node with its name; see
// [history.NodeJoined]. tellIfJoined must be called whenever one of these conditions may have become true.
func (sc *scenarioCluster) tellIfJoined(name string) {
	inc, latest := sc.w.member(name).current.Load(), sc.commits.latest()
	if inc == nil || latest == nil || !inc.node.CaughtUp() || inc.isLeaving() || inc.stalled.Err() != nil {
		return
	}
	if entry := latest.state.Node(name); entry != nil && entry.ID == inc.id && !inc.m.hasActiveNamesake() {
		sc.tellChecks(history.Event{Kind: history.NodeJoined, Node: name, Incarnation: inc.number})
	}
}

// hasActiveNamesake reports whether another node with this name is running, and has not given up the name; see
// [incarnation.hasWithdrawn].
func (m *member) hasActiveNamesake() bool {
	return slices.ContainsFunc(m.cluster.members.List(), func(other *member) bool {
		inc := other.current.Load()
		return other != m && other.name == m.name && inc != nil && !inc.hasWithdrawn()
	})
}

// tellFailedJoin tells the invariant checks that a node was stopped because its join failed, so that they stop
// tolerating the effects of that join. The history gets no event for this stop. Events identify nodes by name, so
// the event would seem to be about the existing member whose name the node has claimed.
func (inc *incarnation) tellFailedJoin() {
	m := inc.m
	nameIsUnused := m.w.member(m.name).current.Load() == nil
	if nameIsUnused && inc.stalled.Err() != nil {
		m.cluster.tellChecks(history.Event{Kind: history.NodeStopped, Node: m.name, Incarnation: inc.number})
	}
	m.cluster.tellIfJoined(m.name)
}

// tellIfUnconnected is called before a search on this node requests a shared permit. It tells the invariant checks
// if both the request and its response must first open a connection, which makes the response late; see
// [history.OwnerUnconnected].
func (m *member) tellIfUnconnected(search, ownerName string) {
	if m.host == nil || m.w.mode.scheduled {
		return
	}
	mustDial := func(from, to *member) bool { return !from.host.HasPooled(to.host, to.port(GossipPort)) }
	isUnconnectedOwner := func(owner *member) bool {
		return owner.name == ownerName && owner.current.Load() != nil && mustDial(m, owner) && mustDial(owner, m)
	}
	if slices.ContainsFunc(m.cluster.members.List(), isUnconnectedOwner) {
		m.cluster.tellChecks(history.Event{Kind: history.OwnerUnconnected, Node: m.name, Search: search})
	}
}

// addHold registers a hold (a fault that blocks goroutines), and tells the invariant checks to tolerate its
// effects from now on. The checks cannot use the history's events for this, because those record the scenario's
// steps and a test's calls, and not the holds themselves. One call of [Cluster.Release] can end several holds, and
// a hold ends without any call if its node stops.
func (sc *scenarioCluster) addHold(d *delay) {
	d.tellHold(history.FaultBegin)
	sc.delays.Add(d)
	if d.heldOn.hasEnded() { // A "leave" step may have stopped the node meanwhile, on another goroutine.
		d.tellHoldEnds()
	}
}

// tellHoldEnds tells the invariant checks and the report's timeline that a hold has ended. Only the first call has
// an effect.
func (d *delay) tellHoldEnds() {
	if d.endWasTold.Swap(true) {
		return
	}
	d.tellHold(history.FaultEnd)
	if d.fault != nil {
		d.heldOn.m.w.observer.NoteEffectEnded(&d.fault.Fault, d.heldOn.hasEnded())
	}
}

func (d *delay) tellHold(kind string) {
	d.heldOn.m.cluster.tellChecks(history.Event{Kind: kind, Node: d.node, Fault: history.FaultKind(d.step).On(d.node)})
}

// noteEnd is called when this instance has crashed or stopped. It ends the instance's holds, and records the
// current version of the cluster state, from which [member.awaitsChange] tells when the node's removal is overdue.
func (inc *incarnation) noteEnd() {
	sc := inc.m.cluster
	for _, d := range sc.delays.List() {
		if d.heldOn == inc {
			d.tellHoldEnds()
		}
	}
	if latest := sc.commits.latest(); latest != nil {
		inc.m.versionAtStop.Store(latest.state.Version())
	}
}
