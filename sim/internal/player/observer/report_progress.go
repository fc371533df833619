package observer

import (
	"cmp"
	"fmt"
	"time"

	"github.com/wlmsim/wlmsim/internal/english"
	"github.com/wlmsim/wlmsim/sim/internal/report/progresstext"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// Progress says how far the run has come at the scenario time now, and what it is waiting for.
func (rep *Reporter) Progress(now time.Duration) progresstext.Report {
	if end := rep.run.PlannedEnd(); now < end {
		return progresstext.Report{At: now, PlannedEnd: end}
	}
	return progresstext.Report{At: now, Awaiting: rep.awaiting()}
}

// awaiting describes what the run is still waiting for after its planned end, such as "12 searches of
// load web".
func (rep *Reporter) awaiting() string {
	f := rep.script.File
	for i, l := range rep.loads {
		if clients := l.Activity(); clients.BackingOff > 0 && clients.InFlight == 0 {
			return fmt.Sprintf("load %s to retry at %v", f.Load[i].Name, clients.NextRetry.Round(time.Second))
		}
		if n := l.Tally.Counts().InFlight; n > 0 {
			text := english.Count(n, "search") + " of load " + f.Load[i].Name
			takes := scenario.Duration(0)
			for _, index := range f.Cluster.Resolve(f.Load[i].Index) {
				t := cmp.Or(f.Load[i].Takes, f.Cluster.Indices[index].Takes)
				takes = max(takes, t.Fixed, t.Mean, t.P50, t.Min)
			}
			if takes > 0 && f.Load[i].Trace == "" {
				text += fmt.Sprintf(" that take %v", takes)
			}
			return text
		}
	}
	if n := rep.Tally.Counts().InFlight; n > 0 {
		return english.Count(n, "search") + " of steps"
	}
	return "the steps to finish and the cluster to settle"
}
