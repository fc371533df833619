package world

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/internal/scenariotime"
	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/internal/player/observer"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// A hold is a fault that blocks a node's goroutines at a named point in its code. A holdGap has the nodes that a
// hold on several nodes could not block, because they were down. That is harmless while they stay down. But a node
// that restarts during the hold passes that point freely, so the run no longer tests what its file says. The
// scenario's step is then reported as incomplete.
type holdGap struct {
	step  *scenario.Action
	began time.Time
	// isDue reports whether the scenario has reached the time at which the hold ends.
	isDue func() bool
	// The keys of down are the names of the nodes that were down, and have not restarted since.
	down sync.Map
}

// hold performs a "delay" step that blocks goroutines, on each of the members that is running. It fails if none is
// running, or if a running member cannot be held, for example because it is held already. The other members are
// held even then.
func (w *world) hold(a *scenario.Action, members []*member, effect *observer.Effect) error {
	up := running(members)
	if len(up) == 0 {
		return fmt.Errorf("node %s is down", members[0].name)
	}

	gap := &holdGap{step: a, began: time.Now(), isDue: w.player.WatchEnd(&a.Delay.Lasting)}
	for _, m := range members {
		// Record every member that is down, even if a running node has the same name. Such a member gets no
		// warning below, but it can restart once the other node has stopped.
		if !slices.ContainsFunc(up, func(inc *incarnation) bool { return inc.m == m }) {
			gap.down.Store(m.name, nil)
		}
	}
	if down := namesWithoutProcess(members, up); len(down) > 0 {
		effect.LeftOut("down, and so not held: " + strings.Join(down, ", "))
		w.observer.StepLog.LeftOut(a, down)
	}

	var failed []string
	var failure error
	for _, inc := range up {
		if err := inc.holdStep(a.Delay, gap, effect); err != nil {
			failed, failure = append(failed, inc.m.name), err
		}
	}
	for _, inc := range running(members) {
		// Report any node that has started since up was computed, because it is not held. That can happen in a
		// live run, before the holds are registered.
		if !slices.Contains(up, inc) {
			gap.reportReturn(w, inc.m.name)
		}
	}
	if failure != nil && len(members) > 1 {
		return fmt.Errorf("it left out %s: %w", strings.Join(failed, ", "), failure)
	}
	return failure
}

// namesWithoutProcess returns the names of the members that are down. Two members can share a name, so it omits a
// name that any running node in up has.
func namesWithoutProcess(members []*member, up []*incarnation) (names []string) {
	for _, m := range members {
		runs := slices.ContainsFunc(up, func(inc *incarnation) bool { return inc.m.name == m.name })
		if !runs && !slices.Contains(names, m.name) {
			names = append(names, m.name)
		}
	}
	return names
}

// reportMissedHolds is called when this node has started. It reports each hold in force that should have included
// the node, but skipped it because it was down; see [holdGap].
func (m *member) reportMissedHolds() {
	for _, d := range m.cluster.delays.List() {
		if d.gap != nil {
			d.gap.reportReturn(m.w, m.name)
		}
	}
}

// reportReturn is called when the named node is running again. If the hold skipped that node, reportReturn marks
// the hold's step as incomplete. It does not do so if the hold is due to end, or if all faults are being ended.
func (g *holdGap) reportReturn(w *world, name string) {
	length := time.Duration(g.step.Delay.For)
	expired := length > 0 && time.Since(g.began) >= length
	if expired || g.isDue() || w.player.IsHealing() {
		return
	}
	if _, leftOut := g.down.LoadAndDelete(name); leftOut {
		w.observer.StepIncomplete(g.step, fmt.Errorf(
			"node %s returned at %s, and is not held; set by to delay a node across restarts", name, scenariotime.Format(w.player.Now())))
	}
}

// holdStep blocks the node's goroutines that reach d.Step, until the fault ends.
func (inc *incarnation) holdStep(d *scenario.Delay, gap *holdGap, effect *observer.Effect) error {
	m := inc.m
	injected := &delay{node: m.name, step: d.Step, filter: m.w.player.FilterOf(d), heldOn: inc, gap: gap, effect: effect}
	resume := injected.endDueHolds()
	defer resume()
	if err := inc.node.Holds().Hold(d.Step, injected.filter); err != nil {
		return err
	}
	since := time.Now()
	m.cluster.startDelay(injected, d, func() {
		m.w.holders.Resuming(heldAt(d.Step, m.name), since)
		m.cluster.endHold(injected)
		inc.node.Holds().ReleaseOne(d.Step, injected.filter)
	})
	return nil
}

// endHold unregisters a fault that blocks goroutines, just before the caller releases them. If it
// is blocking any, endHold records that the fault had an effect, so that the run does not warn that
// it did nothing.
func (sc *scenarioCluster) endHold(d *delay) {
	if slices.ContainsFunc(d.heldOn.node.Holds().Parked(d.step), d.filter.Matches) {
		d.effect.Hit()
	}
	sc.delays.Remove(d)
	d.tellHoldEnds()
}

// holdsOf returns the faults that currently block this node's goroutines at step, a named point in its code.
func (inc *incarnation) holdsOf(step probe.Step) (holds []*delay) {
	for _, d := range inc.m.cluster.delays.List() {
		if d.heldOn == inc && d.step == step {
			holds = append(holds, d)
		}
	}
	return holds
}

// releaseStep ends all holds on this node at step, a named point in its code, so that the blocked goroutines
// continue. It reports whether there was such a hold.
func (inc *incarnation) releaseStep(step probe.Step) bool {
	m := inc.m
	m.w.record.addUnchecked(history.Event{
		Kind: history.FaultEnd, Node: m.name, Detail: "hold " + string(step), Fault: history.FaultKind(step).On(m.name),
	})
	m.w.observer.StepLog.Released(m.name, step)
	for _, d := range inc.holdsOf(step) {
		m.cluster.endHold(d)
	}
	return inc.node.Holds().Release(step)
}

// releaseHolds ends the holds of all nodes. New holds can be started afterwards, which is not so after
// [world.releaseAll].
func (w *world) releaseHolds() {
	for _, inc := range running(w.everyMember()) {
		if holds := inc.node.Holds(); holds != nil {
			for _, step := range holds.Active() {
				inc.releaseStep(step)
			}
		}
	}
}
