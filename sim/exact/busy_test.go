//go:build exact

package exact_test

import (
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"
)

// A loop without calls never yields, so it would keep the run's only processor.
func TestBusyGoroutineOutsideNeitherStopsNorChangesARun(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	alone := wakeOrder(t, 0)

	var stop atomic.Bool
	defer stop.Store(true)
	go func() {
		for !stop.Load() {
		}
	}()
	for range 5 {
		require.Equal(t, alone, wakeOrder(t, 0))
	}
}
