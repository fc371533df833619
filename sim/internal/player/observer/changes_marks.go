package observer

import (
	"slices"
	"sync"
	"time"
)

// marks has every time at which a period of the timeline may start. The periods are only chosen after the run. So
// data that is collected during the run is summed for each interval between two marks, and those sums are later
// combined into periods. The zero value has only time 0. It is safe for concurrent use.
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

// latest returns the last mark at or before the given time.
func (m *marks) latest(at time.Duration) time.Duration {
	m.mu.Lock()
	defer m.mu.Unlock()
	after, _ := slices.BinarySearch(m.times, at+1)
	if after == 0 {
		return 0
	}
	return m.times[after-1]
}
