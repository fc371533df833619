package player

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/wlmsim/wlmsim/sim/internal/draws"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// AllowCollisions declares that a seed has drawn the times or nodes of the script's file. The author
// cannot keep such faults apart, so one that cannot start or has no effect only gets a note.
func (s *Script) AllowCollisions() {
	s.mayCollide = map[*scenario.Action]bool{}
	for i := range s.file.Steps {
		a := &s.file.Steps[i].Action
		isFault := a.Lasting() != nil || a.Lead != nil || a.Clock != nil
		if a.End != nil {
			ended := s.byID[a.End.Of]
			isFault = ended == nil || ended.OpenPit == nil // Closing a point in time is a request.
		}
		s.mayCollide[a] = isFault
	}
}

// collisionNotes returns a note for each fault of a drawn file that did not have its full effect.
func (p *Player) collisionNotes() (notes []result.Warning) {
	for i := range p.script.file.Steps {
		a := &p.script.file.Steps[i].Action
		if !p.script.mayCollide[a] {
			continue
		}
		if note, collided := p.collisionNote(a, draws.StepPath(a.ID(), i)); collided {
			note.Line = p.lineOf(p.script.paths[a])
			notes = append(notes, note)
		}
	}
	return notes
}

// collisionNote returns the note that replaces a fault's warning or inconclusive check, if it would have one.
func (p *Player) collisionNote(a *scenario.Action, step string) (result.Warning, bool) {
	effect := p.EffectOf(a)
	e := effect.reasonsSoFar()
	note := func(subject, what, why string) (result.Warning, bool) {
		return result.Warning{Message: fmt.Sprintf("%s %s: %s", a, what, why), Subject: subject}, true
	}
	switch partly := joinReasons(e.partly, e.leftOut, e.impossible); {
	case effect.WasHit() && partly != "":
		return note("partial effect: "+step, "had only part of its effect", partly)
	case effect.WasHit():
		return result.Warning{}, false
	case a.Leave != nil && p.hasInjected(a): // The node stops even if it cannot leave in an orderly way.
		return note("partial effect: "+step, "had only part of its effect", cmp.Or(e.missed, unfinishedAtEnd))
	case e.uncertain != "":
		return note("uncertain effect: "+step, "may have had no effect", e.uncertain)
	case e.impossible != "" && p.hasInjected(a):
		return note(draws.NoEffectSubject(step), "had no effect", joinReasons(e.missed, partly))
	case e.impossible != "":
		return note(draws.NoEffectSubject(step), "could not start", e.impossible)
	}
	return note(draws.NoEffectSubject(step), "had no effect", joinReasons(cmp.Or(e.partly, e.missed, unfinishedAtEnd), e.leftOut))
}

// joinReasons joins those reasons that are not "".
func joinReasons(all ...string) string {
	return strings.Join(slices.DeleteFunc(all, func(reason string) bool { return reason == "" }), "; ")
}
