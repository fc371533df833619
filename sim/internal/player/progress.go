package player

import (
	"cmp"
	"fmt"
	"time"

	"github.com/wlmsim/wlmsim/internal/english"
	"github.com/wlmsim/wlmsim/sim/internal/report/progresstext"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// progressEvery is the simulated time between two progress reports. It is short because, under a heavy
// load, one simulated second can take several real seconds.
const progressEvery = 250 * time.Millisecond

// reportProgress calls [Config.Progress] periodically until the run ends. Its ticker runs even if
// there is no callback. The ticker affects goroutine scheduling, and a seed must give the same run
// with and without progress reports.
func (p *Player) reportProgress() {
	tick := time.NewTicker(progressEvery)
	defer tick.Stop()
	for {
		select {
		case <-p.ctx.Done():
			return
		case <-tick.C:
		}
		if p.config.Progress != nil {
			p.config.Progress(p.progress())
		}
	}
}

func (p *Player) progress() progresstext.Report {
	now := p.Now().Truncate(progressEvery)
	if end := time.Duration(p.plannedEnd.Load()); now < end {
		return progresstext.Report{At: now, PlannedEnd: end}
	}
	return progresstext.Report{At: now, Awaiting: p.awaiting()}
}

// awaiting describes what the run is still waiting for after its planned end, such as "12 searches of
// load web".
func (p *Player) awaiting() string {
	f := p.script.File
	for i, l := range p.loads {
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
	if n := p.Tally.Counts().InFlight; n > 0 {
		return english.Count(n, "search") + " of steps"
	}
	return "the steps to finish and the cluster to settle"
}
