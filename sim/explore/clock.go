package explore

import (
	"time"

	"github.com/wlmsim/wlmsim/sim/bubble"
	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/netsim"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// timeThreadName is the name of a pseudo-thread that stands for the passing of time. Running it
// advances the clock while the real threads wait. A new leader can thus be elected in the
// middle of a race. The pseudo-thread exists only if the scenario injects faults and has
// several cluster managers.
const timeThreadName = "cluster.time"

const (
	// maxTimeSteps is how often one execution may advance the clock while threads are ready to
	// run. Advancing the clock is always possible, so without a bound a schedule could advance
	// the clock forever.
	maxTimeSteps = 2
	// timeStepLength is how far the clock advances when the explorer chooses to let time pass.
	// That is long enough to elect another cluster manager. The clock advances less if a
	// goroutine pauses or a client ends in the meantime.
	timeStepLength = 10 * time.Second
)

// stallThreadName is the name of the pseudo-thread whose only step is the stall that the key
// "explore.stall" allows. It is separate from the thread for elections, so that a short stall
// neither shortens nor uses up that thread's steps.
const stallThreadName = "cluster.stall"

// clockThreads returns the set of the pseudo-threads that may still advance the clock.
func (x *execution) clockThreads() (set uint64) {
	if x.timeThread != noThread && x.timeSteps < maxTimeSteps {
		set |= 1 << x.timeThread
	}
	if x.stallThread != noThread && !x.stalled {
		set |= 1 << x.stallThread
	}
	return set
}

// allowElection takes a step of the thread [timeThreadName].
func (x *execution) allowElection() {
	x.timeSteps++
	x.letTimePass(x.timeThread, timeStepLength)
}

// stall takes the step of the thread [stallThreadName].
//
// A single node runs no periodic work, which would be outside the explorer's control. If the stall
// has lasted for the refresh interval of its rules, they are refreshed here. That has the same
// effect as a refresh during the stall, since no cluster state was published meanwhile.
func (x *execution) stall() {
	x.stalled = true
	passed := x.letTimePass(x.stallThread, time.Duration(x.file.Explore.Stall))
	if !x.singleNode {
		return
	}
	bubble.Wait() // The threads that a timer has woken must not race with the refresh.
	if n, err := x.cluster.Node(x.file.Explore.Node); err == nil && passed >= n.State().RuleRefresh() {
		n.RefreshRules()
	}
}

// letTimePass advances the clock although threads are ready to run, as if they were all slow. It
// stops when a timer has woken a thread, or else after limit, and returns how much time has passed.
// A parked thread is not woken: it finds that its deadline has expired when it next runs.
//
// Network messages that the explorer is already holding back stay undelivered. New messages
// arrive normally, unless they are behind a held message on the same connection.
func (x *execution) letTimePass(thread int, limit time.Duration) time.Duration {
	// The checks get this event before the clock moves, because it explains only later timeouts.
	x.addEvent(thread, history.Event{Kind: history.TimePassed})
	x.flushEvents()
	if !x.singleNode {
		x.cluster.Network().HoldBack(func(string, string, int, netsim.Kind) bool { return false })
	}
	began := time.Now()
	x.awaitChange(limit)
	passed := time.Since(began)
	x.holdMessages(true)
	if x.traced { // The events of the woken threads are still buffered, so the one above is the last.
		x.trace[len(x.trace)-1].Detail = roundedTime(passed)
	}
	return passed
}

// roundedTime formats a time for the step table. Each step of a whole cluster takes a few
// nanoseconds, so a timeout of 200ms would otherwise appear as 199.999997ms.
func roundedTime(d time.Duration) string {
	if d > maxImmediateDelay {
		d = d.Round(maxImmediateDelay)
	}
	return scenario.Duration(d).String()
}
