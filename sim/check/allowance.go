package check

import (
	"time"

	"github.com/wlmsim/wlmsim/sim/history"
)

// These constants say how long an excuse outlasts its cause; docs/reference/checks.md has the table.
// They are allowances, not timeouts of the nodes. One that is too short fails a correct cluster, and one that
// is too long lets a new bug pass as a known one.
const (
	// joinBound applies after a node has started. It allows for an election and for the publication
	// of a new cluster state.
	joinBound = 10 * time.Second
	// removalBound applies after a node has stopped, which the others notice at their next dial. If
	// a fault hides that, the removal takes longer, but that fault's [recoveryBound] then applies.
	removalBound = 30 * time.Second
	// recoveryBound applies after a fault has ended. It allows for a node to be removed from the
	// cluster and to join it again.
	recoveryBound = time.Minute
	// reconnectBound applies to lost connections. A request may have to wait first for a new leader, and then for
	// a cluster state to be published.
	reconnectBound = 2 * recoveryBound
)

// An allowance is the time that a cluster gets to recover from something. It is a countdown that can be suspended: a
// node that joins with a registration lag of 3 s spends 30 s on ten versions, which must not use up its [joinBound].
// The zero value has run out.
type allowance struct {
	resumes time.Duration // The countdown stands still until this time.
	ends    time.Duration
}

func (a *allowance) lastsPast(t time.Duration) bool { return a.ends > t }

// suspend stops the countdown for the delay of a [history.MembersDelayed] event, unless it has run out. Delays that
// overlap count once.
func (a *allowance) suspend(delayed *history.Event) {
	until := delayed.At + delayed.Fault.Latency
	if a.lastsPast(delayed.At) && until > a.resumes {
		a.ends += until - max(delayed.At, a.resumes)
		a.resumes = until
	}
}

// faultPeriod is the time during which some faults affect the cluster. It lasts while any of them
// is in force, and until the cluster has had time to recover from the last one.
type faultPeriod struct {
	active   int
	recovery allowance
}

// observe counts a fault that begins or ends. recovery applies if it ends.
func (p *faultPeriod) observe(e *history.Event, recovery allowance) {
	if e.Kind == history.FaultBegin {
		p.active++
		return
	}
	p.active = max(0, p.active-1)
	p.recovery = recovery
}

func (p *faultPeriod) lastsPast(t time.Duration) bool { return p.active > 0 || p.recovery.lastsPast(t) }
