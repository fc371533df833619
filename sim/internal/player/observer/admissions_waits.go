package observer

import (
	"slices"
	"time"

	"github.com/wlmsim/wlmsim/sim/internal/player/load"
)

// origin is the load of an attempt, and the time at which the attempt's search was first sent.
type origin struct {
	load string
	sent time.Duration
}

// beginAttempt is [admissions.begin] for an attempt of a load, whose wait an expectation can read before it ends.
func (a *admissions) beginAttempt(id string, from origin) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.open[id], a.origins[id] = nil, from
}

// waitsOf returns the waits so far of a request's searches. It leaves out those that their coordinator has neither
// admitted nor queued.
func waitsOf(searches []admission) (waits []load.Wait) {
	for _, item := range searches {
		switch {
		case item.waited != nil:
			waits = append(waits, load.Wait{Took: *item.waited, Queued: true})
		case !item.queuedAt.IsZero(): // The search still waits, its client has left, or the node has crashed.
			waits = append(waits, load.Wait{Took: time.Since(item.queuedAt), Queued: true})
		case item.admitted:
			waits = append(waits, load.Wait{})
		}
	}
	return waits
}

// unfinishedWaits returns the waits so far of a load's attempts in flight, if their searches were first sent within
// one of the spans. It returns nothing unless the waits are wanted.
func (o *Observer) unfinishedWaits(name string, spans []load.Span, want load.Latencies) (waits []load.Wait) {
	a := o.admissions
	if a == nil || !want.Waits {
		return nil
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	for id, from := range a.origins {
		hasSend := func(s load.Span) bool { return s.Contains(from.sent) }
		if from.load == name && slices.ContainsFunc(spans, hasSend) {
			waits = append(waits, waitsOf(a.open[id])...)
		}
	}
	return waits
}
