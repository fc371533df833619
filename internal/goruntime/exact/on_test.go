//go:build exact

package exact_test

import (
	"fmt"
	"hash/maphash"
	"math"
	"math/rand/v2"
	"os"
	"runtime"
	"runtime/debug"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/goruntime/bubble"
	"github.com/wlmsim/wlmsim/internal/goruntime/exact"
)

// selectAndMapOrder returns the cases that 20 selects choose in a bubble, followed by a map's iteration order.
func selectAndMapOrder(t *testing.T, seed uint64) (seen []int) {
	t.Helper()
	exact.Begin(seed)
	defer exact.End()
	require.Equal(t, 1, runtime.GOMAXPROCS(0))
	require.NoError(t, bubble.Run(func() {
		one, two, numbers := make(chan int, 20), make(chan int, 20), map[int]int{}
		for i := range 20 {
			one <- 1
			two <- 2
			numbers[i] = i
		}
		for range 20 {
			select {
			case n := <-one:
				seen = append(seen, n)
			case n := <-two:
				seen = append(seen, n)
			}
		}
		for n := range numbers {
			seen = append(seen, n)
		}
	}))
	return seen
}

func TestSwitchSeedsSelectAndMapOrder(t *testing.T) {
	require.True(t, exact.Enabled)
	first := selectAndMapOrder(t, 1)
	require.Equal(t, first, selectAndMapOrder(t, 1))
	require.NotEqual(t, first, selectAndMapOrder(t, 2))
}

// inRun calls f in a bubble, between Begin and End.
func inRun(t *testing.T, seed uint64, f func()) {
	t.Helper()
	exact.Begin(seed)
	defer exact.End()
	require.NoError(t, bubble.Run(f))
}

// mapOrder returns the iteration order of a new map with the keys 0 to size-1. The map does not
// escape, so compiler-generated code seeds it.
func mapOrder(size int) (order []int) {
	numbers := map[int]bool{}
	for i := range size {
		numbers[i] = true
	}
	for n := range numbers {
		order = append(order, n)
	}
	return order
}

func TestSwitchIgnoresBookkeeping(t *testing.T) {
	dir := t.TempDir()
	observe := func(bookkeeping func()) (seen []int) {
		inRun(t, 1, func() {
			closed := make(chan struct{})
			close(closed)
			for range 20 {
				bookkeeping()
				select {
				case <-closed:
					seen = append(seen, 1)
				case <-closed:
					seen = append(seen, 2)
				}
				seen = append(seen, rand.Int())
				seen = append(seen, mapOrder(5)...)
				seen = append(seen, mapOrder(50)...)
				time.Sleep(time.Millisecond)
			}
		})
		return seen
	}
	want := observe(func() {})
	for name, bookkeeping := range map[string]func(){
		"a small map": func() { mapOrder(3) },
		"a large map": func() { mapOrder(2000) },
		"a sync.Map":  func() { new(sync.Map).Store(1, 1) },
		"a temporary name": func() {
			_, err := os.MkdirTemp(dir, "")
			assert.NoError(t, err)
		},
	} {
		require.Equal(t, want, observe(bookkeeping), name)
	}
}

func TestSwitchVariesMapOrderWithSeedAndTime(t *testing.T) {
	for _, size := range []int{8, 50} {
		bySeed, byTime := map[string]bool{}, map[string]bool{}
		for seed := range uint64(20) {
			inRun(t, seed, func() { bySeed[fmt.Sprint(mapOrder(size))] = true })
		}
		inRun(t, 1, func() {
			for range 20 {
				byTime[fmt.Sprint(mapOrder(size))] = true
				time.Sleep(time.Nanosecond)
			}
		})
		require.Greater(t, len(bySeed), 4, size)
		require.Greater(t, len(byTime), 4, size)
	}
}

// All maps of one instant share a random number. The other users of the runtime's source must not.
func TestSwitchGivesFreshNumbersWithinAnInstant(t *testing.T) {
	dir := t.TempDir()
	hashSeed := maphash.MakeSeed()
	for name, generate := range map[string]func() any{
		"math/rand/v2":  func() any { return rand.Uint64() },
		"maphash":       func() any { return maphash.MakeSeed() },
		"hash of a NaN": func() any { return maphash.Comparable(hashSeed, math.NaN()) },
		"temporary name": func() any {
			path, err := os.MkdirTemp(dir, "")
			assert.NoError(t, err)
			return path
		},
	} {
		inRun(t, 1, func() { assert.NotEqual(t, generate(), generate(), name) })
	}
}

func TestSwitchCollectsGarbageBySizeAndKeepsPools(t *testing.T) {
	var pool sync.Pool
	var before, after runtime.MemStats
	inRun(t, 1, func() {
		pool.Put(new(int))
		runtime.ReadMemStats(&before)
		for range 30 {
			runtime.KeepAlive(make([]byte, 10<<20))
			time.Sleep(time.Second)
		}
		runtime.ReadMemStats(&after)
		assert.NotNil(t, pool.Get())
	})
	require.Greater(t, after.NumGC-before.NumGC, uint32(2), "two collections would normally empty a pool")
	require.Less(t, after.HeapAlloc, before.HeapAlloc+64<<20)
}

func TestRunFindsNoPooledItemOfAnEarlierRun(t *testing.T) {
	var pool sync.Pool
	for range 3 {
		inRun(t, 1, func() {
			assert.Nil(t, pool.Get())
			for range 20 { // The race detector drops some of the items.
				pool.Put(new(int))
			}
		})
	}
}

func TestSwitchRestoresRuntimeSettings(t *testing.T) {
	percent := debug.SetGCPercent(70)
	defer debug.SetGCPercent(percent)
	processors := runtime.GOMAXPROCS(2)
	defer runtime.GOMAXPROCS(processors)
	exact.Begin(1)
	exact.End()
	require.Equal(t, 2, runtime.GOMAXPROCS(0))
	require.Equal(t, 70, debug.SetGCPercent(70))
}

func TestSwitchPanicsOnConcurrentRun(t *testing.T) {
	exact.Begin(1)
	defer exact.End()
	require.Panics(t, func() { exact.Begin(2) })
}

// wakeOrder wakes 1,000 goroutines of a bubble at once, and returns the order in which they run.
// Meanwhile, the given number of goroutines outside the bubble compete for the processor.
func wakeOrder(t *testing.T, outside int) (order []int) {
	t.Helper()
	exact.Begin(1)
	defer exact.End()
	var stop atomic.Bool
	defer stop.Store(true)
	for range outside {
		go func() {
			for !stop.Load() {
				runtime.Gosched()
			}
		}()
	}
	require.NoError(t, bubble.Run(func() {
		var all sync.WaitGroup
		var mu sync.Mutex
		start := make(chan struct{})
		for i := range 1000 { // This overflows a processor's local run queue.
			all.Go(func() {
				<-start
				runtime.Gosched()
				mu.Lock()
				defer mu.Unlock()
				order = append(order, i)
			})
		}
		bubble.Wait()
		close(start)
		all.Wait()
	}))
	return order
}

func TestSwitchOrderDoesNotDependOnGoroutinesOutside(t *testing.T) {
	alone := wakeOrder(t, 0)
	for _, outside := range []int{1, 10, 300} {
		require.Equal(t, alone, wakeOrder(t, outside), outside)
	}
}
