package player

import (
	"context"
	"errors"
	"time"
)

// ErrStopped is the error of a call that needs the cluster of a Go test after its run.
var ErrStopped = errors.New("the cluster has stopped: use it inside the function of Run, with defer in place of t.Cleanup")

// stopped replaces the clock and the context of a run that is over.
type stopped struct {
	at  time.Duration
	ctx context.Context
}

// MarkStopped records that the run of a Go test has ended at a time of the scenario's clock. It must be called
// outside the run's synctest bubble.
//
// The test can still call its cluster, as from t.Cleanup. But Go ends the whole process if a bubble's channel or
// timer is used from outside the bubble, and even the Err method of a context uses a channel. So the methods that
// a test can reach check [Player.Stopped] first.
func (p *Player) MarkStopped(at time.Duration) {
	ctx, cancel := context.WithCancel(context.WithoutCancel(p.ctx))
	cancel()
	p.stopped.Store(&stopped{at, ctx})
}

// Stopped reports whether [Player.MarkStopped] has been called.
func (p *Player) Stopped() bool {
	// Skip the atomic load when schedules are explored. MarkStopped is never called then, and one more atomic
	// operation would change the schedules.
	return !p.script.Explored && p.stopped.Load() != nil
}
