package observer

import (
	"slices"

	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/sim/scenario"
	"github.com/wlmsim/wlmsim/sim/scenario/expression"
)

// This file has the changes after which the observer evaluates a "never". Each change of a value that an expression can
// read must lead here before the next one happens, or the moment between the two is not tested. The caller must hold no
// lock of a node or of a load.

// LoadChanged records that a load's counts have changed, or are about to change.
func (o *Observer) LoadChanged() { o.lookAt((*inputs).haveLoadsChanged) }

// NodeCounted records that a node has changed its stats or outcomes, because of a search of the given group.
func (o *Observer) NodeCounted(node, groupID string) {
	o.lookAt(func(in *inputs) bool { return in.hasNodeChanged(node, groupID, counterMetrics) })
}

// NodeChanged records that a node has started or ended, or may have another leader, other members or other rules.
func (o *Observer) NodeChanged() { o.lookAtAll() }

// NodeStopping records that a node is about to crash or stop, which resets its counters.
func (o *Observer) NodeStopping(node string) { o.beforeReset(node, "") }

// beforeReset begins to watch the conditions that read a counter of a node or of a group.
func (o *Observer) beforeReset(node, group string) {
	o.beginToWatch(func(p *expression.Program) bool { return p.ReadsCounterOf(node, group) })
}

// lookAfterResponse evaluates the conditions after a step's response. The next response to a repeated step replaces
// this one, so it begins to watch the conditions that read such a step.
func (o *Observer) lookAfterResponse(a *scenario.Action) {
	o.beginToWatch(func(p *expression.Program) bool {
		return o.repeated[a] != nil && slices.Contains(p.Responses(), a.ID())
	})
}

// beginToWatch marks the conditions that can fall from now on, and evaluates all that are watched.
func (o *Observer) beginToWatch(canFall func(*expression.Program) bool) {
	if !o.isWatching() {
		return
	}
	o.lookAtSends() // These sends lie before the time from which the conditions can fall.
	for _, w := range o.watches {
		if canFall(w.condition) {
			w.canFall.Store(true)
		}
	}
	o.lookAtAll()
}

// lookAfter evaluates the conditions whose values a node may have changed just before a step.
func (o *Observer) lookAfter(e *probe.Event) {
	switch e.Step {
	case probe.ApplierPublished, probe.ApplierNotified:
		o.NodeChanged()
	case probe.AcquireLook, probe.Acquired, probe.Rejected, probe.Queued, probe.Dequeued, probe.Released,
		probe.SharedGrant, probe.SharedReturn:
		o.lookAt(func(in *inputs) bool { return in.hasNodeChanged(e.Node, e.Group, throttleMetrics) })
	}
}

// isWatching tests the length first, because an atomic operation would add schedules to an exploration.
func (o *Observer) isWatching() bool { return len(o.watches) > 0 && o.watching.Load() }

// lookAtAll evaluates all conditions that are watched, after a change that can affect any value.
func (o *Observer) lookAtAll() {
	o.lookAt(func(in *inputs) bool {
		in.forgetMetrics()
		return true
	})
}

// lookAt evaluates the conditions whose inputs have changed.
func (o *Observer) lookAt(haveChanged func(*inputs) bool) {
	if !o.isWatching() {
		return
	}
	o.lookAtSends()
	for _, w := range o.watches {
		if w.isActive() && haveChanged(&w.inputs) {
			o.look(w)
		}
	}
}

// lookAtSends counts the searches that loads have sent since the last change, and evaluates the conditions as of each
// of those moments. Nothing runs when a simulated client sends a search, so this is the first chance to do that.
func (o *Observer) lookAtSends() {
	for len(o.watchedLoads) > 0 {
		now := o.run.Now()
		at := now
		for _, l := range o.watchedLoads {
			if next, ok := l.NextSend(); ok {
				at = min(at, next)
			}
		}
		if at == now {
			return
		}

		for _, l := range o.watchedLoads {
			l.CountSent(at + 1)
		}
		for _, w := range o.watches {
			if w.isActive() && w.inputs.haveLoadsChanged() {
				env := w.inputs.atSend()
				o.judge(w, env, w.makeVars(env), at)
			}
		}
	}
}
