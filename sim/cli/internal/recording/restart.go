package recording

import (
	"slices"
	"time"

	"github.com/wlmsim/wlmsim/sim/internal/outcome"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// startupTime is how long a simulated node may need after a restart until it serves searches, if the cluster has a
// leader and the network has [replayLatency]. It depends on when the leader next tries to reach the node.
const startupTime = 260 * time.Millisecond

// maxPostponed is the most searches that a file may send later than they arrived. A postponed search can overlap one
// that it did not overlap live, so more of them would make the file mispredict a lower limit.
const maxPostponed = 3

// mayHaveFoundNodeStarting reports whether a run has more responses with 503 than the live cluster, and restarts a node.
func (d *draft) mayHaveFoundNodeStarting(r *result.Result) bool {
	restarts := func(s scenario.Step) bool { return (s.Crash != nil || s.Leave != nil) && s.Lasting().For > 0 }
	status503 := outcome.Metrics.Status503
	return status503.Of(outcome.Of(r.Searches)) > status503.Of(d.live) && slices.ContainsFunc(d.file.Steps, restarts)
}

// postponeAfterRestart postpones the searches that a node handled just after its restart. outage is the crash or leave
// that the restart has ended. searches must be sorted by time, and stays sorted.
//
// The live node was ready for these searches, or they would not have been recorded. The replay's node may need longer,
// and would then return 503. So the first of them is sent [startupTime] after the restart, and the others keep their
// distance from it.
func (d *draft) postponeAfterRestart(searches []search, outage *event) {
	ready := outage.to + startupTime
	var delay time.Duration
	for i := range searches {
		s := &searches[i]
		if s.node == outage.node && outage.to <= s.at && s.at < ready {
			delay = max(delay, ready-s.at)
			s.at += delay
			d.leftOut[timesAfterRestart]++
		}
	}
	sortByTime(searches)
}
