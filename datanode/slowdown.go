package datanode

import (
	"slices"
	"sync"
	"time"
)

// Slowdown simulates a slow data node: while a delay is active (see [Slowdown.Add]), it is added to the
// service time of each shard search that starts. Fetches and merges are not affected. The zero value has
// no delay. A Slowdown is safe for concurrent use, and may outlive the node.
type Slowdown struct {
	mu     sync.Mutex
	delays []*shardDelay
}

type shardDelay struct {
	shortest, longest time.Duration
	used              bool
}

// Add starts to delay each shard search by a random time, uniformly distributed between shortest and
// longest. The delays of several calls add up. The returned function ends this delay, and reports
// whether any search was affected. Searches that are already running then stay delayed.
func (s *Slowdown) Add(shortest, longest time.Duration) (end func() (used bool)) {
	delay := &shardDelay{shortest: shortest, longest: longest}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.delays = append(s.delays, delay)
	return func() bool {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.delays = slices.DeleteFunc(s.delays, func(d *shardDelay) bool { return d == delay })
		return delay.used
	}
}

// draw picks a random duration for each active delay, and returns their sum: the extra service time of
// one shard search.
func (s *Slowdown) draw(random stream) (sum time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, d := range s.delays {
		d.used = true
		sum += d.shortest + time.Duration(unit(&random)*float64(d.longest-d.shortest))
	}
	return sum
}
