package player

import (
	"sync/atomic"
	"time"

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
}

// skip tracks a fault that has injected nothing.
func (p *Player) skip(a *scenario.Action) {
	l := a.Lasting()
	one := &Fault{step: l, Link: a.Link != nil}
	if a.Crash != nil {
		one.Crashed = a.Crash.Node
	}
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

// endSkippedBy ends the skipped faults that an "end" step names.
func (p *Player) endSkippedBy(e *scenario.End) {
	for _, one := range p.skipped.pending.List() {
		if one.isEndedBy(e) {
			p.endSkipped(one)
		}
	}
}
