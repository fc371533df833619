package load

import (
	"sync"
	"time"

	"github.com/wlmsim/wlmsim/sim/internal/outcome"
)

// Log keeps each search of a load with the time at which it was first sent, so that any period
// can be tallied afterwards. That takes 24 bytes per search. It is safe for concurrent use, and a
// nil Log keeps nothing.
type Log struct {
	mu     sync.Mutex
	chunks []*[chunkSize]logged // which are never copied as the log grows
	length int
}

const chunkSize = 256

type logged struct {
	sent, took time.Duration
	retried429 uint32
	ending     uint32 // 0 while it is in flight; then its attempts, at least 1, above a byte with its outcome
}

func (l *Log) atLocked(index int) *logged { return &l.chunks[index/chunkSize][index%chunkSize] }

// send adds the searches of a new request.
func (l *Log) send(r *Request) {
	if l == nil {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	for r.logIndex = l.length; l.length < r.logIndex+r.Pending; l.length++ {
		if l.length%chunkSize == 0 {
			l.chunks = append(l.chunks, new([chunkSize]logged))
		}
		l.atLocked(l.length).sent = r.sent
	}
}

// end completes the search with an index.
func (l *Log) end(index int, s *Request) {
	if l == nil {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	*l.atLocked(index) = logged{s.sent, s.Took, uint32(s.Retried429), uint32(s.Attempts)<<8 | uint32(s.Outcome)}
}

// Count counts each search in the tally that place returns for the time at which it was sent,
// unless that is nil. It leaves out those that are yet to be sent at time now; see [Runner.CountSent].
// place must not use the log.
func (l *Log) Count(now time.Duration, place func(sent time.Duration) *Tally) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for i := range l.length {
		s := l.atLocked(i)
		t := place(s.sent)
		if t == nil || s.ending == 0 && s.sent >= now {
			continue
		}
		t.Send()
		if s.ending != 0 {
			CountEnd(t, &Request{
				Outcome:    outcome.Outcome(s.ending),
				Attempts:   int(s.ending >> 8),
				Retried429: int(s.retried429),
				Took:       s.took,
			})
		}
	}
}

// InFlight counts the searches that were sent before a time, and had not ended by then.
func (l *Log) InFlight(at time.Duration) (n int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for i := range l.length {
		if s := l.atLocked(i); s.sent < at && (s.ending == 0 || s.sent+s.took > at) {
			n++
		}
	}
	return n
}
