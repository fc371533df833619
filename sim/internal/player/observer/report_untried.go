package observer

import (
	"fmt"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// reportTried stores in r which of the file's steps the run has tried. It lists the other steps as untried, and then
// the expectations among checks that the run has not checked. A run that ended early lists nothing as untried, since
// it might still have tried it.
func (rep *Reporter) reportTried(r *result.Result, checks []check.Result) {
	f := rep.script.File
	if f.AllowsNoEffect() {
		return
	}

	drawn := rep.script.MayCollide != nil
	for i := range f.Steps {
		a := &f.Steps[i].Action
		if len(a.Names()) > 0 { // A step without an action has only expectations.
			step := scenario.StepPath(a.ID(), i)
			rep.ledger.reportStep(r, a, result.Untried{Name: step, Message: rep.untriedMessage(a, step), Drawn: drawn})
		}
	}
	for _, c := range checks {
		if c.Verdict == check.NotChecked {
			message := scenario.NeverChecked(c.Name, c.Message)
			r.Untried = append(r.Untried, result.Untried{Name: c.Name, Line: c.Line, Message: message, Drawn: drawn})
		}
	}
	if rep.cutShort {
		r.Untried = nil
	}
}

// ReportTriedActions stores in r which actions of an exploration have taken effect in some schedule, and lists the
// others as untried.
func (l *Ledger) ReportTriedActions(r *result.Result) {
	f := l.script.File
	if f.AllowsNoEffect() {
		return
	}
	report := func(list string, actions []scenario.Action) {
		for i := range actions {
			if a := &actions[i]; len(a.Names()) > 0 {
				l.reportStep(r, a, result.Untried{Name: fmt.Sprintf("%s.%d", list, i+1), Message: l.neverTookEffect(a)})
			}
		}
	}
	report("explore.before", f.Explore.Before)
	for _, actor := range f.Explore.Actors {
		report("explore.actors."+actor.Name, actor.Actions)
	}
}

// reportStep adds a step to r.Tried if u has no message. Otherwise it adds u to r.Untried, unless the step has
// allow_no_effect.
func (l *Ledger) reportStep(r *result.Result, a *scenario.Action, u result.Untried) {
	switch {
	case u.Message == "":
		r.Tried = append(r.Tried, u.Name)
	case !a.AllowNoEffect:
		u.Line = l.lineOf(l.script.Paths[a])
		r.Untried = append(r.Untried, u)
	}
}

// untriedMessage returns the [result.Untried.Message] of a run's step, or "" if the step counts as tried. step is its
// [scenario.StepPath].
func (rep *Reporter) untriedMessage(a *scenario.Action, step string) string {
	if !rep.script.MayCollide[a] {
		return rep.ledger.neverTookEffect(a)
	}
	if note, _ := rep.collisionNote(a, step); note.Subject == scenario.NoEffectSubject(step) {
		return scenario.NeverEffective(note.Message)
	}
	return ""
}

// neverTookEffect returns the message for a step that certainly had no effect, or else "". The step's warning gives
// the reason.
func (l *Ledger) neverTookEffect(a *scenario.Action) string {
	if !l.EffectOf(a).didNothing() {
		return ""
	}
	return fmt.Sprintf("%s never took effect, so it was not tested", a)
}
