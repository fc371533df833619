package observer

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// collisionNotes returns a note for each fault that did not have its full effect, if the file is a drawn file (see
// [script.Script.AllowCollisions]).
func (rep *Reporter) collisionNotes() (notes []result.Warning) {
	for i := range rep.script.File.Steps {
		a := &rep.script.File.Steps[i].Action
		if !rep.script.MayCollide[a] {
			continue
		}
		if note, collided := rep.collisionNote(a, scenario.StepPath(a.ID(), i)); collided {
			note.Line = rep.ledger.lineOf(rep.script.Paths[a])
			notes = append(notes, note)
		}
	}
	return notes
}

// collisionNote returns the note for one fault of a drawn file (see [script.Script.AllowCollisions]), or false if the
// fault had its full effect. In any other file, the fault would get a warning or an inconclusive check instead.
func (rep *Reporter) collisionNote(a *scenario.Action, step string) (result.Warning, bool) {
	effect := rep.ledger.EffectOf(a)
	e := effect.reasonsSoFar()
	note := func(subject, what, why string) (result.Warning, bool) {
		return result.Warning{Message: fmt.Sprintf("%s %s: %s", a, what, why), Subject: subject}, true
	}
	switch partly := joinReasons(e.partly, e.leftOut, e.impossible); {
	case effect.WasHit() && partly != "":
		return note("partial effect: "+step, "had only part of its effect", partly)
	case effect.WasHit():
		return result.Warning{}, false
	case a.Leave != nil && rep.hasInjected(a): // The node stops even if it cannot leave in an orderly way.
		return note("partial effect: "+step, "had only part of its effect", cmp.Or(e.missed, unfinishedAtEnd))
	case e.uncertain != "":
		return note("uncertain effect: "+step, "may have had no effect", e.uncertain)
	case e.impossible != "" && rep.hasInjected(a):
		return note(scenario.NoEffectSubject(step), "had no effect", joinReasons(e.missed, partly))
	case e.impossible != "":
		return note(scenario.NoEffectSubject(step), "could not start", e.impossible)
	}
	return note(scenario.NoEffectSubject(step), "had no effect", joinReasons(cmp.Or(e.partly, e.missed, unfinishedAtEnd), e.leftOut))
}

// joinReasons joins those reasons that are not "".
func joinReasons(all ...string) string {
	return strings.Join(slices.DeleteFunc(all, func(reason string) bool { return reason == "" }), "; ")
}

// hasInjected reports whether a step with a lasting fault has injected anything so far. That is only recorded in a
// drawn file (see [script.Script.AllowCollisions]), so it returns false in any other.
func (o *Observer) hasInjected(a *scenario.Action) bool {
	injected, due := o.injected.Load(a)
	return due && injected.(bool)
}

// duringCall matches the period of a fault in an expression, and captures the fault's id.
var duringCall = regexp.MustCompile(`\.\s*during\s*\(\s*["']?([^"'()\s]+)`)

// lacksPeriod reports whether an expectation reads the period of a skipped fault, as load.web.during(outage) does.
// If so, it also returns c with the verdict "not checked". The fault never injected anything, so its period is
// empty, and a pass or a failure would say nothing about the cluster.
func (o *Observer) lacksPeriod(c check.Result, e scenario.Expression) (check.Result, bool) {
	if o.script.MayCollide == nil {
		return c, false
	}
	for _, match := range duringCall.FindAllStringSubmatch(string(e), -1) {
		id := match[1]
		if injected, due := o.injected.Load(o.script.ByID[id]); due && !injected.(bool) {
			c.Verdict, c.Message = check.NotChecked, "fault "+id+" did not start, so it has no period"
			return c, true
		}
	}
	return c, false
}
