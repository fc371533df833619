package world

import (
	"slices"

	"github.com/wlmsim/wlmsim/sim/history"
)

// The checks excuse some violations while their cause lasts. The history shows most causes, but not all of them, nor
// always their end. This file tells the checks the rest, always through [scenarioCluster.tellChecks].

// tellChecks shows an event to this cluster's checks, and leaves the history as it is. It does nothing in an
// exploration, whose events reach the checks later, and whose excuses never run out.
func (sc *scenarioCluster) tellChecks(e history.Event) {
	if !sc.w.mode.scheduled {
		sc.w.record.showChecks(sc.checks, e)
	}
}

// tellIfJoined ends the excuses of a join, a lost disk or a namesake, if they are over for this name; see
// [history.NodeJoined]. It must be called whenever that may have changed.
func (sc *scenarioCluster) tellIfJoined(name string) {
	inc, latest := sc.w.member(name).current.Load(), sc.commits.latest()
	if inc == nil || latest == nil || !inc.node.CaughtUp() || inc.isLeaving() || inc.stalled.Err() != nil {
		return
	}
	if entry := latest.state.Node(name); entry != nil && entry.ID == inc.id && !inc.m.hasActiveNamesake() {
		sc.tellChecks(history.Event{Kind: history.NodeJoined, Node: name, Incarnation: inc.number})
	}
}

// hasActiveNamesake reports whether another node with this name is running, and has not withdrawn.
func (m *member) hasActiveNamesake() bool {
	return slices.ContainsFunc(m.cluster.members.List(), func(other *member) bool {
		inc := other.current.Load()
		return other != m && other.name == m.name && inc != nil && !inc.hasWithdrawn()
	})
}

// tellFailedJoin ends the excuse of a node that was stopped because its join has failed. The history has no event for
// that stop, since it would count against the member whose name the node has claimed.
func (inc *incarnation) tellFailedJoin() {
	m := inc.m
	nameIsUnused := m.w.member(m.name).current.Load() == nil
	if nameIsUnused && inc.stalled.Err() != nil {
		m.cluster.tellChecks(history.Event{Kind: history.NodeStopped, Node: m.name, Incarnation: inc.number})
	}
	m.cluster.tellIfJoined(m.name)
}

// tellIfUnconnected is called before a search of this node requests a shared permit; see [history.OwnerUnconnected].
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

// addHold registers a hold, and opens its excuse. The checks do not get a hold's events from the history, which has the
// steps and calls that name it: one call can release several holds, and none is needed if the node's process ends.
func (sc *scenarioCluster) addHold(d *delay) {
	d.tellHold(history.FaultBegin)
	sc.delays.Add(d)
	if d.heldOn.hasEnded() { // A leave stops its node on another goroutine.
		d.tellHoldEnds()
	}
}

// tellHoldEnds closes the excuse of a hold, and its entry in the timeline. Only the first call counts.
func (d *delay) tellHoldEnds() {
	if d.endWasTold.Swap(true) {
		return
	}
	d.tellHold(history.FaultEnd)
	if d.fault != nil {
		d.heldOn.m.w.player.NoteEffectEnded(d.fault, d.heldOn.hasEnded())
	}
}

func (d *delay) tellHold(kind string) {
	d.heldOn.m.cluster.tellChecks(history.Event{Kind: kind, Node: d.node, Fault: history.FaultKind(d.step).On(d.node)})
}

// noteEnd is called when this process has ended. Its holds end with it, and its removal is due.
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
