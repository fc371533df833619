package world

import (
	"slices"

	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/internal/player"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// This file lets a fault start at the instant when another ends. If the earlier fault is in the way, it is ended
// first. For example, a node that is due to restart at 5s must be running before a second crash hits it at 5s.

// processTarget returns the "node" value of a step whose fault needs running nodes: a crash, a pause, a leave or a
// hold. It returns "" for any other step.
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

// restartTargets is called before a step's fault starts. If the step needs nodes whose crash or leave should be
// over by now, it restarts them first. It reports each of them that is still not back, since the step will miss
// that node.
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
			w.observer.NoteStep(a, "missed node "+m.name+", whose restart was due but had not finished")
		}
	}
}

// dueOutages returns the crashes and leaves of a node that should be over by now.
func (w *world) dueOutages(node string) []*player.Fault {
	return w.player.Due(history.NodeDown.On(node))
}

// endDueHolds is called just before its receiver, next, starts to block goroutines at a named point in a node's
// code. It ends the earlier holds whose time is over, at the same point on the same node.
//
// The goroutines that those holds release stay at that point until the caller has started next and has called
// resume. Otherwise an applier with a second update in its queue could pass the point again between the two holds.
// The goroutines also wait until all other faults of this instant have started, because one of those faults may
// hold the point that they reach next.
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
