package load

import (
	"sync"
	"time"
)

// Log keeps each search of a load with the time at which it was first sent, so that any period
// can be tallied afterwards. It is safe for concurrent use, and a nil Log keeps nothing.
type Log struct {
	mu       sync.Mutex
	searches []logged
}

type logged struct {
	sent, took           time.Duration
	attempts, retried429 int32
	outcome              Outcome
	ended                bool
}

// send adds the searches of a new request.
func (l *Log) send(r *Request) {
	if l == nil {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	r.logIndex = len(l.searches)
	for range r.Pending {
		l.searches = append(l.searches, logged{sent: r.sent})
	}
}

// end completes the search with an index.
func (l *Log) end(index int, s *Request) {
	if l == nil {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.searches[index] = logged{s.sent, s.Took, int32(s.Attempts), int32(s.Retried429), s.Outcome, true}
}

func (l *Log) all(yield func(logged) bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, s := range l.searches {
		if !yield(s) {
			return
		}
	}
}

// Split counts the searches in n tallies. place returns the index of the tally for the time at
// which a search was sent, or -1 for none. It must not use the log.
func (l *Log) Split(n int, place func(sent time.Duration) int) []*Tally {
	tallies := make([]*Tally, n)
	for i := range tallies {
		tallies[i] = &Tally{TimeAll: true}
	}
	for s := range l.all {
		i := place(s.sent)
		if i < 0 {
			continue
		}
		tallies[i].Send()
		if s.ended {
			CountEnd(tallies[i], &Request{Outcome: s.outcome, Attempts: int(s.attempts), Retried429: int(s.retried429), Took: s.took})
		}
	}
	return tallies
}

// InFlight counts the searches that were sent before a time, and had not ended by then.
func (l *Log) InFlight(at time.Duration) (n int) {
	for s := range l.all {
		if s.sent < at && (!s.ended || s.sent+s.took > at) {
			n++
		}
	}
	return n
}
