package player

import (
	"slices"
	"sync"
	"time"
)

// marks has every time at which a period of the timeline may start. The periods are only chosen after the
// run, so whatever is summed during the run is summed from one mark to the next. The zero value has only
// time 0. It is safe for concurrent use.
type marks struct {
	mu    sync.Mutex
	times []time.Duration // The times are sorted.
}

func (m *marks) add(at time.Duration) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if i, found := slices.BinarySearch(m.times, at); !found {
		m.times = slices.Insert(m.times, i, at)
	}
}

// latest returns the last mark that is not after a time.
func (m *marks) latest(at time.Duration) time.Duration {
	m.mu.Lock()
	defer m.mu.Unlock()
	after, _ := slices.BinarySearch(m.times, at+1)
	if after == 0 {
		return 0
	}
	return m.times[after-1]
}
