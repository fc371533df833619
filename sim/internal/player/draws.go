package player

import (
	"cmp"
	"fmt"
	"time"

	"github.com/wlmsim/wlmsim/sim/internal/draws"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// SetDrawnFrom declares that a seed has drawn the script's file from written, which has ranges or choices.
// The author cannot keep such faults apart, so one that cannot start or has no effect only gets a note.
func (s *Script) SetDrawnFrom(written *scenario.File) {
	s.written = written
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

// drawNotes returns the notes that package draws describes, or nothing if the file draws nothing.
func (p *Player) drawNotes() (notes []result.Warning) {
	if p.script.written == nil {
		return nil
	}
	for i := range p.script.file.Steps {
		a, ranged := &p.script.file.Steps[i].Action, &p.script.written.Steps[i]
		step, line := draws.StepPath(a.ID(), i), p.lineOf(p.script.paths[a])
		widths := draws.WidthsOf(ranged)
		if widths.At > 0 {
			notes = append(notes, rangeNote(line, step+".at", ranged.At, widths.At))
		}
		if widths.For > 0 && ranged.Lasting() != nil {
			notes = append(notes, rangeNote(line, step+".for", ranged.Lasting().For, widths.For))
		}
		if note, collided := p.collisionNote(a, step); collided {
			note.Line = line
			notes = append(notes, note)
		}
	}
	return notes
}

func rangeNote(line int, key string, low scenario.Duration, width time.Duration) result.Warning {
	timeRange := written{scenario.Range{Min: low, Max: low + scenario.Duration(width)}}.String()
	return result.Warning{
		Line:    line,
		Message: fmt.Sprintf("%s was drawn from %s", key, timeRange),
		Subject: draws.RangeSubject(key, timeRange),
	}
}

// collisionNote returns the note that replaces a fault's warning or inconclusive check, if it would have one.
func (p *Player) collisionNote(a *scenario.Action, step string) (result.Warning, bool) {
	if !p.script.mayCollide[a] {
		return result.Warning{}, false
	}
	effect := p.EffectOf(a)
	e := effect.reasonsSoFar()
	note := func(subject, what, why string) (result.Warning, bool) {
		return result.Warning{Message: fmt.Sprintf("%s %s: %s", a, what, why), Subject: subject}, true
	}
	switch partly := cmp.Or(e.partly, e.impossible); {
	case effect.WasHit() && partly != "":
		return note("partial effect: "+step, "had only part of its effect", partly)
	case effect.WasHit():
		return result.Warning{}, false
	case a.Leave != nil && p.hasInjected(a): // The node stops even if it cannot leave in an orderly way.
		return note("partial effect: "+step, "had only part of its effect", cmp.Or(e.missed, unfinishedAtEnd))
	case e.uncertain != "":
		return note("uncertain effect: "+step, "may have had no effect", e.uncertain)
	case e.impossible != "":
		return note(draws.NoEffectSubject(step), "could not start", e.impossible)
	}
	return note(draws.NoEffectSubject(step), "had no effect", cmp.Or(e.partly, e.missed, unfinishedAtEnd))
}
