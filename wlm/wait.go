package wlm

import (
	"context"
	"errors"
	"time"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/probe"
)

// ErrQueueBesideLimiter says that a node with a [Limiter] cannot have a request queue.
var ErrQueueBesideLimiter = errors.New("a request queue does not work beside a plugin's limiter: remove the queue, or let the limiter do the waiting")

// CheckQueue returns nil if a group can have a request queue on this node. Otherwise its error says why not, and what
// to do.
func (t *Throttle) CheckQueue() error {
	if t.Limiter != nil && t.Switches.Queue == QueueWaits {
		return ErrQueueBesideLimiter
	}
	return t.Switches.CheckQueue()
}

// acquireOrJoin is [queues.acquireOrJoin]. It also counts a search that finds the queue full.
func (t *Throttle) acquireOrJoin(a *attempt, p *Permit) (ok bool) {
	ok = t.permits.queues.acquireOrJoin(a, p)
	if a.queueFull {
		if c := t.countersOf(a.key.group); c != nil {
			c.queueRejections.Add(1)
		}
	}
	return ok
}

// Queued reports whether [Throttle.Admit] has put the search into a request queue, and [Throttle.Await] has yet to
// return.
func (p *Permit) Queued() bool { return p.waiter != nil }

// Wait describes a search's wait in a request queue.
type Wait struct {
	Took  time.Duration
	State *cluster.State // The search has left the queue under this state, and continues with it.
}

// Await waits until a search has left its request queue. p must be [Permit.Queued]. If the error is nil, the search may
// run. It then holds a permit, unless its queue was dissolved. Otherwise the error is the cause of ctx, and p holds
// nothing.
func (t *Throttle) Await(ctx context.Context, p *Permit) (Wait, error) {
	w := p.waiter
	t.reportStep(&w.attempt, probe.Queued)
	select {
	case <-w.left:
	case <-ctx.Done():
		w.cancel()
	}
	p.waiter = nil
	if c := t.countersOf(w.attempt.key.group); c != nil {
		c.queueWaitNanos.Add(uint64(w.exit.waited))
		c.queueCompletions.Add(1)
	}

	// A search can be cancelled just as it gets its permit. It then passes that permit on.
	err := context.Cause(ctx)
	if err != nil {
		p.Release()
		p.reset()
	}

	a := w.attempt
	a.version, a.nodeLimit = w.exit.state.Version(), nodeLimitOf(w.exit.state, a.key.group)
	a.held, a.sequence = w.exit.held, 0
	t.reportStepAfterWait(&a, &w.exit, err != nil)
	if err == nil && w.exit.reason == probe.GotPermit {
		p.exemptsNested = true
		t.reportStep(&a, probe.Acquired)
	}
	return Wait{w.exit.waited, w.exit.state}, err
}
