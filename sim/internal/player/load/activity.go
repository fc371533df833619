package load

import (
	"sync"
	"time"

	"github.com/wlmsim/wlmsim/internal/minheap"
)

// Activity says what clients are doing. It distinguishes a client that waits to retry from a client that waits for
// a node's response. Its times count from time 0 of the file.
type Activity struct {
	InFlight      int           // attempts that their node has not finished, even if the client has given up
	OldestAttempt time.Duration // when the oldest attempt in flight began, if there is one
	LastAttempt   time.Duration // when the latest attempt began
	BackingOff    int           // clients that wait to retry
	NextRetry     time.Duration // when the earliest backoff ends, if there is one
}

// Add merges the activity of other clients into a.
func (a *Activity) Add(other Activity) {
	if a.InFlight == 0 || (other.InFlight > 0 && other.OldestAttempt < a.OldestAttempt) {
		a.OldestAttempt = other.OldestAttempt
	}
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
	inFlight    map[time.Duration]int // the number of attempts in flight, by the time at which they began
	lastAttempt time.Duration
	backoffs    minheap.Heap[struct{}] // one item for each backoff, ordered by the time at which it ends
}

// Activity returns what the load's clients are doing now.
func (r *Runner) Activity() Activity {
	t := &r.activity
	t.mu.Lock()
	defer t.mu.Unlock()
	a := Activity{LastAttempt: t.lastAttempt, BackingOff: len(t.backoffs)}
	if a.BackingOff > 0 {
		a.NextRetry = t.backoffs[0].At
	}
	for began, count := range t.inFlight {
		a.Add(Activity{InFlight: count, OldestAttempt: began})
	}
	return a
}

func (t *activityTracker) beginAttempt(now time.Duration) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.inFlight == nil {
		t.inFlight = map[time.Duration]int{}
	}
	t.inFlight[now]++
	t.lastAttempt = now
}

func (t *activityTracker) endAttempt(began time.Duration) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.inFlight[began]--
	if t.inFlight[began] == 0 {
		delete(t.inFlight, began)
	}
}

func (t *activityTracker) beginBackoff(until time.Duration) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.backoffs.Push(until, 0, struct{}{})
}

// endBackoff removes the earliest backoff, since they end in that order. It also sets lastAttempt, although the
// retry has not begun yet. Otherwise a reader in between would see no backoff and no recent attempt, and take the
// client for stuck.
func (t *activityTracker) endBackoff(now time.Duration) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.backoffs.Pop()
	t.lastAttempt = now
}
