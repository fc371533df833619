package player

import (
	"regexp"
	"sync"
	"sync/atomic"
	"time"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// skippedFaults tracks the faults that injected nothing in a drawn file (see [script.Script.AllowCollisions]), for
// example because their node was already down. Such a fault still ends when it would have ended, so that the steps
// which wait for it with "after" keep their times. The history, the timeline and the invariants know nothing of
// it.
type skippedFaults struct {
	// injections counts the faults that the backend has reported as started. A step has injected something if this
	// count has risen during its start.
	injections atomic.Int64
	pending    InForce[Fault]
	// injected maps the *scenario.Action of a lasting fault to a bool, which is true if any of its repetitions has
	// injected anything. A step has no entry until its time has come.
	injected sync.Map
}

// startOrSkip starts a step of the file, and records it as skipped if it is a fault that injected nothing.
func (p *Player) startOrSkip(at time.Duration, a *scenario.Action) error {
	before := p.skipped.injections.Load()
	err := p.startStep(at, a)
	switch {
	case a.Lasting() == nil || !p.script.MayCollide[a]:
	case p.skipped.injections.Load() > before:
		p.skipped.injected.Store(a, true)
	default:
		p.skip(a)
	}
	return err
}

func (p *Player) skip(a *scenario.Action) {
	l := a.Lasting()
	one := &Fault{step: l, Link: a.Link != nil}
	if a.Crash != nil {
		one.Crashed = a.Crash.Node
	}
	p.skipped.injected.LoadOrStore(a, false)
	// Track the skipped fault only if another step waits for it. The timer below changes the order of later
	// events. The same file with the drawn values written as constants starts no such timer, and should give the
	// same run.
	if p.agenda.after[l.ID] == nil {
		return
	}
	p.skipped.pending.Add(one)
	p.awaited.faultBegan(l.ID)
	if l.For == 0 {
		return
	}
	p.Background.Go(func() {
		select {
		case <-time.After(time.Duration(l.For)):
			p.endSkipped(one)
		case <-p.healed:
		case <-p.interrupt:
		}
	})
}

func (p *Player) endSkipped(one *Fault) {
	if p.skipped.pending.Remove(one) {
		p.awaited.ended(one.step.ID)
	}
}

// hasInjected reports whether a step with a lasting fault has injected anything so far. That is only recorded in a
// drawn file (see [script.Script.AllowCollisions]), so it returns false in any other.
func (p *Player) hasInjected(a *scenario.Action) bool {
	injected, due := p.skipped.injected.Load(a)
	return due && injected.(bool)
}

// endSkippedBy ends the skipped faults that an "end" step names.
func (p *Player) endSkippedBy(e *scenario.End) {
	for _, one := range p.skipped.pending.List() {
		if one.isEndedBy(e) {
			p.endSkipped(one)
		}
	}
}

// duringCall matches the period of a fault in an expression, and captures the fault's id.
var duringCall = regexp.MustCompile(`\.\s*during\s*\(\s*["']?([^"'()\s]+)`)

// lacksPeriod reports whether an expectation reads the period of a skipped fault, as load.web.during(outage) does.
// If so, it also returns c with the verdict "not checked". The fault never injected anything, so its period is
// empty, and a pass or a failure would say nothing about the cluster.
func (p *Player) lacksPeriod(c check.Result, e scenario.Expression) (check.Result, bool) {
	if p.script.MayCollide == nil {
		return c, false
	}
	for _, match := range duringCall.FindAllStringSubmatch(string(e), -1) {
		id := match[1]
		if injected, due := p.skipped.injected.Load(p.script.ByID[id]); due && !injected.(bool) {
			c.Verdict, c.Message = check.NotChecked, "fault "+id+" did not start, so it has no period"
			return c, true
		}
	}
	return c, false
}
