package observer

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/internal/english"
	"github.com/wlmsim/wlmsim/internal/scenariotime"
	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/internal/player/load"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// dissolvedQueue counts the searches that have left a group's request queues without permits, for one reason.
type dissolvedQueue struct {
	group, reason string // The group is an ID, and the reason a Detail of [probe.Dequeued].
	first         time.Duration
	searches      int
}

func (a *admissions) countDissolvedLocked(e *probe.Event, now time.Duration) {
	i := slices.IndexFunc(a.dissolved, func(d dissolvedQueue) bool { return d.group == e.Group && d.reason == e.Detail })
	if i < 0 {
		i = len(a.dissolved)
		a.dissolved = append(a.dissolved, dissolvedQueue{group: e.Group, reason: e.Detail, first: now})
	}
	a.dissolved[i].searches++
}

// queueNotes returns the notes on request queues that a run with loads needs. In a run without loads, the row of
// each search tells the same.
func (rep *Reporter) queueNotes() (notes []result.Warning) {
	if len(rep.loads) == 0 {
		return nil
	}
	for i, spec := range rep.script.File.Load {
		if message := noteOnImpatience(&spec, rep.loads[i].Tally); message != "" {
			notes = append(notes, result.Warning{Line: rep.ledger.lineOf("load." + spec.Name), Message: message})
		}
	}

	names := rep.run.GroupNames()
	rep.admissions.mu.Lock()
	defer rep.admissions.mu.Unlock()
	for _, d := range rep.admissions.dissolved {
		notes = append(notes, result.Warning{Message: fmt.Sprintf(
			"from %s, %s left the request queue of group %q and started without a permit, because %s.",
			scenariotime.Format(d.first), english.Count(d.searches, "search"), names[d.group], history.WhyDissolved(d.reason))})
	}
	return notes
}

// noteOnImpatience returns a note if clients of a load have given up, and waits in a request queue have taken over half
// of the time for which they stay. Otherwise it returns "".
func noteOnImpatience(spec *scenario.Load, tally *load.Tally) string {
	patience := time.Duration(spec.CancelAfter)
	if spec.Retry != nil && spec.Retry.Timeout > 0 {
		timeout := time.Duration(spec.Retry.Timeout)
		patience = min(cmp.Or(patience, timeout), timeout)
	}
	waits := tally.QueuedWaits() // The attempts that did not wait would hide a short overload in a long run.
	if tally.Counts().GaveUp == 0 || waits == nil || waits.P95 <= patience/2 {
		return ""
	}
	return fmt.Sprintf("the clients of load %q leave after %s, but the p95 of their waits in a request queue was over half of that. "+
		"A search that gets its permit that late is often cancelled before it ends, so a shorter queue may serve more.",
		spec.Name, scenariotime.Short(patience))
}
