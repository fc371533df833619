package deadlock_test

import (
	"errors"
	"fmt"
	"iter"
	"os"
	"runtime"
	stdsync "sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/preempt/sync"
	"github.com/wlmsim/wlmsim/sim/internal/world/deadlock"
)

// below returns a pattern for the position that is some lines below the call.
func below(lines int) string {
	_, _, line, _ := runtime.Caller(1)
	return fmt.Sprintf(`\S+ at \S*deadlock_test.go:%d`, line+lines)
}

func deadlockOf(t *testing.T, f func(*deadlock.Watch)) string {
	t.Helper()
	err := deadlock.Run(f)
	e, ok := errors.AsType[*deadlock.Error](err)
	require.True(t, ok, "%v", err)
	return e.Error()
}

// tick keeps the bubble from noticing a deadlock, as a node's timers do.
func tick() {
	for range time.Tick(time.Second) {
	}
}

func TestLockCycleNamesWaitersAndHolders(t *testing.T) {
	holdsA, wantsB, holdsB, wantsA := below(5), below(7), below(9), below(11)
	text := deadlockOf(t, func(*deadlock.Watch) {
		meet := make(chan bool)
		var a, b sync.Mutex
		go func() {
			a.Lock()
			meet <- true
			b.Lock()
		}()
		b.Lock()
		<-meet
		a.Lock()
	})
	require.Regexp(t, "waiting for a mutex: "+wantsA+", locked by "+holdsA, text)
	require.Regexp(t, "waiting for a mutex: "+wantsB+", locked by "+holdsB, text)
}

// The process allocates meanwhile, as a command's memory watch does.
func TestStandardMutexHasNoKnownHolder(t *testing.T) {
	go func() {
		for t.Context().Err() == nil {
			_, _ = os.ReadFile("deadlock_test.go")
			time.Sleep(20 * time.Millisecond)
		}
	}()
	waiter := below(4)
	text := deadlockOf(t, func(*deadlock.Watch) {
		var m stdsync.Mutex
		m.Lock()
		m.Lock()
	})
	require.Regexp(t, "\nwaiting for a mutex: "+waiter+"$", text)
}

func TestChannelWaitIsReportedAfterItsBound(t *testing.T) {
	waiter := below(4)
	text := deadlockOf(t, func(w *deadlock.Watch) {
		go tick()
		w.Within(time.Minute, "nobody receives")
		make(chan int) <- 1
	})
	require.Regexp(t, "^deadlock: nobody receives\nwaiting in chan send: "+waiter+"$", text)
}

// The holder neither allocates nor ends until the watch has looked several times.
func TestSlowHolderIsNoDeadlock(t *testing.T) {
	var over atomic.Bool
	time.AfterFunc(700*time.Millisecond, func() { over.Store(true) })
	require.NoError(t, deadlock.Run(func(*deadlock.Watch) {
		var m sync.Mutex
		var waiter sync.WaitGroup
		m.Lock()
		waiter.Go(m.Lock)
		for !over.Load() {
			runtime.Gosched()
		}
		m.Unlock()
		waiter.Wait()
	}))
}

func TestOpenIteratorHidesNoDeadlock(t *testing.T) {
	waiter := below(6)
	text := deadlockOf(t, func(*deadlock.Watch) {
		next, _ := iter.Pull(func(yield func(int) bool) { yield(1) })
		next()
		var m stdsync.Mutex
		m.Lock()
		m.Lock()
	})
	require.Regexp(t, "^deadlock: .*\nwaiting for a mutex: "+waiter+"$", text)
}

func TestHolderThatWaitsForABusyIteratorIsNoDeadlock(t *testing.T) {
	var over atomic.Bool
	time.AfterFunc(700*time.Millisecond, func() { over.Store(true) })
	compute := func(func(int) bool) {
		for !over.Load() {
			runtime.Gosched()
		}
	}
	require.NoError(t, deadlock.Run(func(*deadlock.Watch) {
		next, stop := iter.Pull(compute)
		defer stop()
		var m sync.Mutex
		var waiter sync.WaitGroup
		m.Lock()
		waiter.Go(m.Lock)
		next()
		m.Unlock()
		waiter.Wait()
	}))
}
