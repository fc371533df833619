package world

import (
	"fmt"
	"slices"

	"github.com/wlmsim/wlmsim/sim/scenario"
)

// Inject starts a scenario step that injects a fault or changes the cluster's membership, without
// waiting for its end. It implements [player.Backend].
func (w *world) Inject(a *scenario.Action) error {
	w.restartTargets(a)
	effect := w.ledger.EffectOf(a)
	switch {
	case a.Link != nil:
		return w.link(a.Link, effect)
	case a.Crash != nil:
		return w.crash(a.Crash, effect)
	case a.Pause != nil:
		return w.pause(a.Pause, effect)
	case a.Leave != nil:
		return w.leave(a.Leave, effect)
	case a.Join != nil:
		return w.join(a)
	case a.Lead != nil:
		w.startLead(a)
	case a.Delay != nil:
		return w.delay(a, effect)
	case a.Fail != nil:
		return w.fail(a.Fail, effect)
	case a.Clock != nil:
		return w.setClock(a.Clock, effect)
	default:
		return fmt.Errorf("%s is not a fault", a.Name())
	}
	return nil
}

// anyStep reports whether matches is true for any step of the scenario. It also returns true if a
// Go test drives the run, because the test can start any step.
func (w *world) anyStep(matches func(*scenario.Action) bool) bool {
	return w.mode.unscripted || slices.ContainsFunc(w.file.Steps, func(s scenario.Step) bool { return matches(&s.Action) })
}
