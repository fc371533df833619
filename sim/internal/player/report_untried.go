package player

import (
	"fmt"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// untried returns the file's steps that had no effect and lack allow_no_effect, followed by those of the run's checks
// that are expectations which it has not checked. It returns nothing for a run that ended early, which might still
// have tried them. Nor does it for a file that wlmsim has saved, whose steps are not a user's choice.
func (p *Player) untried(checks []check.Result) (all []result.Untried) {
	f := p.script.file
	if p.cutShort || f.Saved() {
		return nil
	}

	drawn := p.script.mayCollide != nil
	for i := range f.Steps {
		a := &f.Steps[i].Action
		step := scenario.StepPath(a.ID(), i)
		if message := p.untriedMessage(a, step); message != "" {
			all = append(all, result.Untried{Name: step, Line: p.lineOf(p.script.paths[a]), Message: message, Drawn: drawn})
		}
	}
	for _, c := range checks {
		if c.Verdict == check.NotChecked {
			all = append(all, result.Untried{Name: c.Name, Line: c.Line, Message: scenario.NeverChecked(c.Name, c.Message), Drawn: drawn})
		}
	}
	return all
}

// untriedMessage returns the [result.Untried.Message] of a step, or "" if the step counts as tried. step is its
// [scenario.StepPath].
func (p *Player) untriedMessage(a *scenario.Action, step string) string {
	switch {
	case a.AllowNoEffect || len(a.Names()) == 0: // A step without an action has only expectations.
	case p.script.mayCollide[a]:
		if note, _ := p.collisionNote(a, step); note.Subject == scenario.NoEffectSubject(step) {
			return scenario.NeverEffective(note.Message)
		}
	case p.EffectOf(a).didNothing():
		// The step's warning gives the reason.
		return fmt.Sprintf("%s never took effect, so it was not tested", a)
	}
	return ""
}
