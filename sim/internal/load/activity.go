package load

import (
	"sync"
	"time"

	"github.com/wlmsim/wlmsim/internal/minheap"
)

// Activity says what clients are doing. It tells one that waits to retry from one that waits for a node.
type Activity struct {
	InFlight    int           // attempts without a response
	LastAttempt time.Duration // time of the file at which the latest attempt began
	BackingOff  int           // clients that wait to retry
	NextRetry   time.Duration // time of the file at which the first of those waits ends, if there is one
}

// Add includes the activity of other clients.
func (a *Activity) Add(other Activity) {
	if a.BackingOff == 0 || (other.BackingOff > 0 && other.NextRetry < a.NextRetry) {
		a.NextRetry = other.NextRetry
	}
	a.InFlight += other.InFlight
	a.LastAttempt = max(a.LastAttempt, other.LastAttempt)
	a.BackingOff += other.BackingOff
}

// activityTracker keeps the [Activity] of one load. It is safe for concurrent use.
type activityTracker struct {
	mu          sync.Mutex
	inFlight    int
	lastAttempt time.Duration
	backoffs    minheap.Heap[struct{}] // by the time at which each ends
}

// Activity returns what the load's clients are doing now.
func (r *Runner) Activity() Activity {
	t := &r.activity
	t.mu.Lock()
	defer t.mu.Unlock()
	a := Activity{InFlight: t.inFlight, LastAttempt: t.lastAttempt, BackingOff: len(t.backoffs)}
	if a.BackingOff > 0 {
		a.NextRetry = t.backoffs[0].At
	}
	return a
}

func (t *activityTracker) beginRequest(now time.Duration) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.inFlight++
	t.lastAttempt = now
}

func (t *activityTracker) beginBackoff(until time.Duration) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.inFlight--
	t.backoffs.Push(until, 0, struct{}{})
}

// endBackoff removes the earliest backoff, since they end in that order.
func (t *activityTracker) endBackoff(now time.Duration) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.backoffs.Pop()
	t.inFlight++
	t.lastAttempt = now
}

func (t *activityTracker) endRequest() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.inFlight--
}
