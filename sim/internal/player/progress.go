package player

import (
	"time"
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
			p.config.Progress(p.Now().Truncate(progressEvery))
		}
	}
}
