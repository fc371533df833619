package dispatch

import (
	"sync"
	"time"
)

// Spacer keeps events that are due at the same instant one [Tick] apart. The zero value is ready to
// use, and it is safe for concurrent use.
type Spacer struct {
	mu   sync.Mutex
	next time.Time // next is the earliest time of the next event.
}

// Delay reserves an instant for an event that is due now, and returns how long the event must wait
// for it. That is 0 unless another event already has this instant.
func (s *Spacer) Delay(now time.Time) time.Duration {
	s.mu.Lock()
	defer s.mu.Unlock()
	delay := max(0, s.next.Sub(now))
	s.next = now.Add(delay + Tick)
	return delay
}
