//go:build exact

package exact_test

import (
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// sleepInKernel makes a system call that takes real time.
func sleepInKernel(d time.Duration) {
	length := syscall.NsecToTimespec(int64(d))
	_ = syscall.Nanosleep(&length, nil) // A signal only shortens it.
}

// A goroutine outside the bubble, such as one that prints progress, loses the processor in a slow system
// call. On its return, Go would let it take the processor from whoever is in a system call then.
func TestSwitchKeepsProcessorWhenSystemCallOutsideReturns(t *testing.T) {
	var stop atomic.Bool
	var outside sync.WaitGroup
	defer outside.Wait()
	defer stop.Store(true)
	outside.Go(func() {
		for !stop.Load() {
			sleepInKernel(30 * time.Millisecond)
			time.Sleep(time.Millisecond)
		}
	})
	var calls, overlaps atomic.Int32
	inRun(t, 1, func() {
		var all sync.WaitGroup
		for range 100 {
			all.Go(func() {
				if calls.Add(1) > 1 {
					overlaps.Add(1)
				}
				sleepInKernel(2 * time.Millisecond)
				calls.Add(-1)
			})
		}
		all.Wait()
	})
	require.Zero(t, overlaps.Load(), "goroutines ran during another one's system call")
}
