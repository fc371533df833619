package check

import (
	"time"

	"github.com/wlmsim/wlmsim/sim/history"
)

// These constants say for how long a disruption, such as a crash, still excuses a violation after the disruption
// itself is over; docs/reference/checks.md has the table. They are tolerances of the checks, not timeouts of the
// nodes. If a bound is too short, a correct cluster fails. If it is too long, a new bug passes as a known one.
const (
	// joinBound applies after a node has started. It allows for an election and for the publication
	// of a new cluster state.
	joinBound = 10 * time.Second
	// removalBound applies after a node has stopped, which the other nodes notice when they next try to connect to
	// it. If a fault hides the stop from them, the removal takes longer, but that fault's [recoveryBound] then
	// applies.
	removalBound = 30 * time.Second
	// recoveryBound applies after a fault has ended. It allows for a node to be removed from the
	// cluster and to join it again.
	recoveryBound = time.Minute
	// reconnectBound applies to lost connections. A request may have to wait first for a new leader, and then for
	// a cluster state to be published.
	reconnectBound = 2 * recoveryBound
)

// An allowance is the time that a cluster gets to recover from a disruption. It is a countdown that stands still
// while "cluster.delays" holds up a change of members. For example, a joining node that is delayed by 3 s for each
// cluster state needs 30 s to apply ten versions. That time must not use up its [joinBound]. The zero value has
// run out.
type allowance struct {
	resumes time.Duration // The countdown stands still until this time.
	ends    time.Duration
}

func (a *allowance) lastsPast(t time.Duration) bool { return a.ends > t }

// suspend stops the countdown for as long as the delay that a [history.MembersDelayed] event announces. It does
// nothing if the countdown has run out. If delays overlap, the common time is added only once.
func (a *allowance) suspend(delayed *history.Event) {
	until := delayed.At + delayed.Fault.Latency
	if a.lastsPast(delayed.At) && until > a.resumes {
		a.ends += until - max(delayed.At, a.resumes)
		a.resumes = until
	}
}

// faultPeriod is the time during which a set of faults affects the cluster. The period lasts while any of the
// faults is in force, and then until the cluster has had time to recover from the last one.
type faultPeriod struct {
	active   int
	recovery allowance
}

// observe counts a fault that begins or ends. If the fault ends, recovery becomes the period's time to recover.
func (p *faultPeriod) observe(e *history.Event, recovery allowance) {
	if e.Kind == history.FaultBegin {
		p.active++
		return
	}
	p.active = max(0, p.active-1)
	p.recovery = recovery
}

func (p *faultPeriod) lastsPast(t time.Duration) bool { return p.active > 0 || p.recovery.lastsPast(t) }
