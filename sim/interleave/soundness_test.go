package interleave_test

import (
	"context"
	cryptorand "crypto/rand"
	"hash/maphash"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/interleave"
)

func isDone(ctx context.Context) bool {
	select {
	case <-ctx.Done():
		return true
	default:
		return false
	}
}

func functionStyleLostUpdate(t testing.TB) {
	var n int32
	add := func() { atomic.StoreInt32(&n, atomic.LoadInt32(&n)+1) } // function-style
	together(add, add)
	assert.EqualValues(t, 2, n, "the bug")
}

// Each of these bodies can fail on Go's own scheduler.
func TestHiddenWindowsAreExploredAndReplayed(t *testing.T) {
	needHooks(t)
	bodies := map[string]func(testing.TB){
		"a parent is cancelled before its child": func(t testing.TB) {
			parent, cancel := context.WithCancel(t.Context())
			child, stop := context.WithCancel(parent)
			defer stop()
			together(cancel, func() { assert.False(t, isDone(parent) && !isDone(child), "the bug") })
		},
		"a deadline cancels one child before another": func(t testing.TB) {
			parent, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()
			first, stopFirst := context.WithCancel(parent)
			defer stopFirst()
			second, stopSecond := context.WithCancel(parent)
			defer stopSecond()
			<-first.Done()
			assert.Error(t, second.Err(), "the bug")
		},
		"Range misses a value that moves to another key": func(t testing.TB) {
			var m sync.Map
			m.Store("old", true)
			together(func() { m.Store("new", true); m.Delete("old") }, func() {
				n := 0
				for range m.Range {
					n++
				}
				assert.NotZero(t, n, "the bug")
			})
		},
		"two rare random values": func(t testing.TB) {
			var sampled atomic.Int32
			request := func() {
				if rand.IntN(8) == 0 {
					sampled.Add(1)
				}
			}
			together(request, request)
			assert.NotEqualValues(t, 2, sampled.Load(), "the bug")
		},
		"a rare hash seed": func(t testing.TB) {
			assert.NotZero(t, maphash.String(maphash.MakeSeed(), "key")%64, "the bug")
			together(func() {})
		},
		"TryLock after the holder's last operation": func(t testing.TB) {
			var mu sync.Mutex
			var done atomic.Bool
			together(func() { mu.Lock(); done.Store(true); mu.Unlock() }, func() {
				if done.Load() {
					assert.True(t, mu.TryLock(), "the bug")
				}
			})
		},
		"a pooled channel keeps a reply": func(t testing.TB) {
			pool := sync.Pool{New: func() any { return make(chan int, 1) }}
			together(func() { assert.Zero(t, len(pool.Get().(chan int)), "the bug") }, func() {
				reply := pool.Get().(chan int)
				reply <- 1
				pool.Put(reply)
			})
		},
	}
	if interleave.ReportsAtomics() {
		bodies["function-style atomics"] = functionStyleLostUpdate
	}
	for name, body := range bodies {
		t.Run(name, func(t *testing.T) {
			found := explore(t, defaults, body)
			require.Contains(t, found.failure, "the bug", found.log)
			t.Setenv("WLMSIM_SCHEDULE", found.schedule())
			replayed := explore(t, defaults, body)
			require.NotContains(t, replayed.log, "warning")
			require.Equal(t, withoutCount(found.failure), withoutCount(replayed.failure))
		})
	}
}

func TestStepsThatUseFilesDoNotCommute(t *testing.T) {
	needHooks(t)
	path, last := filepath.Join(t.TempDir(), "last"), map[string]bool{}
	_, complete := interleave.Exhaust(t, defaults, true, func(t testing.TB) {
		write := func(text string) { assert.NoError(t, os.WriteFile(path, []byte(text), 0o600)) }
		go write("a")
		go write("b")
		time.Sleep(time.Second)
		text, _ := os.ReadFile(path)
		last[string(text)] = true
	})
	require.True(t, complete)
	require.Len(t, last, 2)
}

func lockForever(mu *sync.Mutex) {
	mu.Lock()
	select {}
}

func TestALeakedGoroutineThatAwaitsALockDoesNotHideItsRace(t *testing.T) {
	needHooks(t)
	options := interleave.Options{IgnoreLeaks: []string{"github.com/wlmsim/wlmsim/sim/interleave_test.lockForever"}}
	_, complete := interleave.Exhaust(t, options, true, func(testing.TB) {
		mu := new(sync.Mutex)
		go lockForever(mu)
		go lockForever(mu)
	})
	require.False(t, complete)
}

func TestAPassSaysWhatItIsRelativeTo(t *testing.T) {
	few := interleave.Options{Schedules: 200}
	plain := explore(t, few, correct).log
	require.Regexp(t, `^no failure found in 200 schedules .*\nIn \d+ of them.*\nThe other \d+ were random.*\nEvery order of the lock, channel and atomic operations is covered\.(\nA bug could still hide.*(\n  - .*)+)?\n$`, plain)
	require.Equal(t, !interleave.DetectsRaces, strings.Contains(plain, "data race"), plain)
	require.NotContains(t, plain, "random values")

	random := explore(t, few, func(t testing.TB) { rand.Int(); correct(t) }).log
	require.Regexp(t, `(?s)in 200 schedules .* is covered.*not explored.*other random values`, random)

	stopped := explore(t, interleave.Options{EarlyTimers: true, Schedules: 200}, func(t testing.TB) {
		defer time.NewTimer(time.Second).Stop()
		correct(t)
	}).log
	require.Contains(t, stopped, "still running, if no goroutine waits for it")
	require.Contains(t, explore(t, few, func(t testing.TB) { time.Sleep(time.Second); correct(t) }).log, "timers that are due at the same instant")

	require.Contains(t, explore(t, few, func(t testing.TB) { _ = time.Now(); correct(t) }).log, "time.Now advances only when a timer fires")
	require.Contains(t, explore(t, few, func(t testing.TB) { cryptorand.Text(); correct(t) }).log, "crypto/rand")

	var large sync.Map
	for i := range 2000 {
		large.Store(i, true)
	}
	ranged := explore(t, interleave.Options{MaxSteps: 1000, Schedules: 2}, func(t testing.TB) {
		large.Range(func(_, _ any) bool { return true })
		correct(t)
	})
	require.Contains(t, ranged.log, "other iteration orders of sync.Map.Range", ranged.failure)

	if interleave.ReportsAtomics() {
		require.NotContains(t, plain, "functions such as atomic.AddInt32")
		return
	}
	require.Contains(t, plain, "- races between calls of functions such as atomic.AddInt32")
	// Only the test that executes them gets a warning.
	require.Regexp(t, "warning: this build cannot preempt .* atomic.LoadInt32 at "+lineWith(t, "function-style"), explore(t, few, functionStyleLostUpdate).log)
}
