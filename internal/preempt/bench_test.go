package preempt_test

import (
	stdsync "sync"
	stdatomic "sync/atomic"
	"testing"

	"github.com/wlmsim/wlmsim/internal/preempt/atomic"
	"github.com/wlmsim/wlmsim/internal/preempt/sync"
)

// BenchmarkOutsideAnExploration makes one critical section, one add and one load.
func BenchmarkOutsideAnExploration(b *testing.B) {
	b.Run("standard", func(b *testing.B) {
		var mu stdsync.Mutex
		var n stdatomic.Uint64
		for b.Loop() {
			mu.Lock()
			n.Add(1)
			mu.Unlock()
			n.Load()
		}
	})
	b.Run("preemptible", func(b *testing.B) {
		var mu sync.Mutex
		var n atomic.Uint64
		for b.Loop() {
			mu.Lock()
			n.Add(1)
			mu.Unlock()
			n.Load()
		}
	})
}
