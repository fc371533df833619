package dispatch

import (
	"sync"
	"time"
)

// Spacer keeps events that are due at the same instant one [Tick] apart. The zero value is ready to
// use, and it is safe for concurrent use.
type Spacer struct {
	mu     sync.Mutex
	latest time.Time // latest is when the latest event was due.
	next   time.Time // next is the earliest time of the next event.
}

// Delay reserves an instant for an event that is due now, and returns how long the event must wait
// for it. That is 0 unless another event already has this instant.
func (s *Spacer) Delay(now time.Time) time.Duration {
	s.mu.Lock()
	defer s.mu.Unlock()
	// On the wall clock, a caller can be overtaken after it has read the time. It is then late already.
	if now.Before(s.latest) {
		return 0
	}
	s.latest = now
	delay := max(0, s.next.Sub(now))
	s.next = now.Add(delay + Tick)
	return delay
}
