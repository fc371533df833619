package world

import (
	"slices"

	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/internal/player"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// This file lets a fault start at the instant when another ends. It ends the earlier one first if that is in the way.

// processTarget returns the nodes, as a step names them, that must be running when its fault starts. It returns ""
// for any other step.
func processTarget(a *scenario.Action) string {
	switch {
	case a.Crash != nil:
		return a.Crash.Node
	case a.Pause != nil:
		return a.Pause.Node
	case a.Leave != nil:
		return a.Leave.Node
	case player.IsHold(a):
		return a.Delay.Node
	}
	return ""
}

// restartTargets performs the due restarts of the nodes that a step needs, and notes those that come too late.
func (w *world) restartTargets(a *scenario.Action) {
	target := processTarget(a)
	if target == "" || w.mode.scheduled {
		return
	}
	members, _ := w.resolve(target) // The step resolves its target again, and reports the error.
	var outages []*player.Fault
	for _, m := range members {
		outages = append(outages, w.dueOutages(m.name)...)
	}
	w.player.EndDue(outages)

	for _, m := range members {
		inc := w.member(m.name).current.Load()
		missed := inc == nil || (a.Leave != nil && inc.isLeaving())
		if missed && len(w.dueOutages(m.name)) > 0 {
			w.player.NoteLateRestart(a, m.name)
		}
	}
}

// dueOutages returns the crashes and leaves of a node that should be over by now.
func (w *world) dueOutages(node string) []*player.Fault {
	return w.player.Due(history.NodeDown.On(node))
}

// endDueHolds makes room for next, by ending the due holds of its step on its node. The goroutines that they release
// stay at that step until the caller has started next and calls resume. An applier with a second update in its queue
// could otherwise pass the step again between the two holds. They also wait for the instant's other faults, one of
// which may be a hold of their next step.
func (next *delay) endDueHolds() (resume func()) {
	m := next.heldOn.m
	due := m.w.player.Due(history.FaultKind(next.step).On(m.name))
	due = slices.DeleteFunc(due, func(f *player.Fault) bool { return !f.InProcess })
	if len(due) == 0 {
		return func() {}
	}

	next.heldEarlier = map[probe.Event]bool{}
	for _, e := range next.heldOn.node.Holds().Parked(next.step) {
		next.heldEarlier[e] = true
	}
	handover := &delay{node: m.name, step: next.step, until: make(chan struct{})}
	m.cluster.delays.Add(handover)
	m.w.player.EndDue(due)
	return func() {
		m.w.player.AfterTiedStarts(func() {
			m.cluster.delays.Remove(handover)
			close(handover.until)
		})
	}
}
