package deadlock_test

import (
	"iter"
	"net"
	"os"
	"os/signal"
	"runtime"
	"runtime/debug"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/goruntime/bubble"
	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/internal/world/deadlock"
)

// severalDumps is long enough for the watch to dump the stacks more than once, unless the process allocates.
const severalDumps = 700 * time.Millisecond

// flagAfter returns a flag that is set after some real time.
func flagAfter(d time.Duration) *atomic.Bool {
	var flag atomic.Bool
	time.AfterFunc(d, func() { flag.Store(true) })
	return &flag
}

func relock(*deadlock.Watch) {
	var m sync.Mutex
	m.Lock()
	m.Lock()
}

func TestRunningHolderElsewhereIsNoDeadlock(t *testing.T) {
	testenv.Slow(t)
	rows := []struct {
		name string
		run  func(func())
	}{
		{"outside", func(f func()) { f() }},
		{"in another bubble", func(f func()) { _ = bubble.Run(f) }},
	}
	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			var m sync.Mutex
			over := flagAfter(severalDumps)
			m.Lock()
			go row.run(func() {
				defer m.Unlock()
				for !over.Load() {
				}
			})
			require.NoError(t, deadlock.Run(func(*deadlock.Watch) { m.Lock() }))
		})
	}
}

// A goroutine leaves its bubble while it starts or assists a collection. With a large heap of pointers, the
// holder does little else, and so allocates too slowly to count as busy.
func TestHolderInTheCollectorIsNoDeadlock(t *testing.T) {
	testenv.Slow(t)
	type link struct{ next *link }
	var list *link
	for range 3_000_000 {
		list = &link{list}
	}
	defer runtime.KeepAlive(list)
	defer debug.SetGCPercent(debug.SetGCPercent(0))

	// The time counts from the holder's start, which the collections can delay for longer.
	var over atomic.Bool
	begun := make(chan struct{})
	go func() {
		<-begun
		time.Sleep(2 * severalDumps)
		over.Store(true)
	}()

	var garbage []*int
	require.NoError(t, deadlock.Run(func(*deadlock.Watch) {
		var m sync.Mutex
		m.Lock()
		go func() {
			defer m.Unlock()
			garbage = make([]*int, 1<<10)
			close(begun)
			for !over.Load() {
				garbage = make([]*int, 1<<10)
			}
		}()
		m.Lock()
	}))
	require.NotEmpty(t, garbage)
}

func TestSleepingOutsideHolderIsNamedAsAPossibleCause(t *testing.T) {
	var m sync.Mutex
	m.Lock()
	defer m.Unlock()
	text := deadlockOf(t, func(*deadlock.Watch) { m.Lock() })
	require.Contains(t, text, "a holder outside the simulation that sleeps or waits for I/O looks the same")
}

// A report after the long wait would say that a holder may still be running.
func TestIdleSurroundingsDoNotDelayADeadlock(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer listener.Close()
	for range 2 { // One waits for I/O, and the other for the first.
		go func() { _, _ = listener.Accept() }()
	}

	signals := make(chan os.Signal, 1)
	signal.Notify(signals, syscall.SIGHUP) // This leaves a goroutine in a system call.
	defer signal.Stop(signals)

	next, stop := iter.Pull(func(yield func(int) bool) { yield(1) })
	defer stop()
	next()

	go func() {
		for ticks := time.Tick(10 * time.Millisecond); t.Context().Err() == nil; {
			<-ticks
		}
	}()

	errs := make([]error, 4)
	var simulations sync.WaitGroup
	for i := range errs {
		simulations.Go(func() { errs[i] = deadlock.Run(relock) })
	}
	simulations.Wait()
	for _, err := range errs {
		require.ErrorContains(t, err, "a mutex is never unlocked")
		require.NotContains(t, err.Error(), "running")
	}
}
