package observer

import (
	"fmt"

	"github.com/wlmsim/wlmsim/internal/english"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// RetriesCutShort records that the player is about to stop the loads, because clients would retry beyond the limit on
// a run's length. It adds an inconclusive check for each load that still has retries to send.
func (o *Observer) RetriesCutShort() {
	o.cutShort = true
	for i, l := range o.loads {
		clients, name := l.Activity(), o.script.File.Load[i].Name
		if clients.BackingOff == 0 {
			continue
		}
		o.AddCheck(check.Result{
			Name:    "run length",
			Verdict: check.Inconclusive,
			Line:    o.script.File.Line("load." + name),
			Message: fmt.Sprintf(
				"load %s would retry beyond %v, the limit on a run's length, so %s had to give up; "+
					"set retry.max, or reduce retry.wait or retry.attempts",
				name, scenario.Duration(scenario.MaxRunLength), english.Count(clients.BackingOff, "client")),
		})
	}
}

// GiveUpOnDelay makes the run inconclusive, because a delay on a node outlasts the limit on a run's length.
// consequence ends the check's message, and says what the run could not do. The caller ends the delay.
func (o *Observer) GiveUpOnDelay(node, consequence string) {
	o.cutShort = true
	o.AddCheck(check.Result{
		Name:    "run length",
		Verdict: check.Inconclusive,
		Message: fmt.Sprintf(
			"a delay on %s outlasts %v, the limit on a run's length; shorten the step's by; %s",
			node, scenario.Duration(scenario.MaxRunLength), consequence),
	})
}

// CutShort reports whether the run has stopped waiting for retries or for an injected delay, because they would go
// beyond the limit on a run's length. The final counts may then not be those of the scenario.
func (rep *Reporter) CutShort() bool { return rep.cutShort }
