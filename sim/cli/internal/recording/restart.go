package recording

import (
	"slices"
	"time"

	"github.com/wlmsim/wlmsim/sim/internal/outcome"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// startupTime is how long a simulated node may need after a restart until it serves searches, if the cluster has a
// leader. It depends on when the leader next tries to reach the node, which it does at least this often.
const startupTime = 260 * time.Millisecond

// mayHaveStartedLate reports whether a run has more responses with 503 than the live cluster, and restarts a node.
func (d *draft) mayHaveStartedLate(r *result.Result) bool {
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
