package interleave_test

import (
	"context"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/interleave"
)

// limiterBugs are small limiters, each with a bug and, if fixed is true, without it. None has a
// data race, and none fails under the default schedule.
var limiterBugs = []struct {
	name, kind  string
	earlyTimers bool
	body        func(t testing.TB, fixed bool)
}{
	{"lost update", "failed assertion", false, lostUpdate},
	{"check then act", "failed assertion", false, checkThenAct},
	{"rollback throttles a request that fits", "failed assertion", false, rollback},
	{"lost wake-up", "deadlock", false, lostWakeUp},
	{"wait without a loop", "failed assertion", false, waitWithoutLoop},
	{"lock order", "deadlock", false, lockOrder},
	{"read lock taken twice", "deadlock", false, readLockTwice},
	{"select between grant and cancel", "failed assertion", false, grantAgainstCancel},
	{"timer against grant", "failed assertion", true, grantAgainstTimer},
	{"double close", "panic", false, doubleClose},
	{"send after close", "panic", false, sendAfterClose},
	{"abandoned sender", "goroutine leak", true, abandonedSender},
	{"torn read", "failed assertion", false, tornRead},
	{"bucket evicted while in use", "failed assertion", false, evictedBucket},
	{"request admitted during shutdown", "failed assertion", false, admittedDuringShutdown},
	{"TryLock drops a release", "failed assertion", false, droppedRelease},
}

func TestLimiterBugsAreFoundAndTheirTwinsPass(t *testing.T) {
	for _, bug := range limiterBugs {
		options := interleave.Options{EarlyTimers: bug.earlyTimers}
		t.Run(bug.name, func(t *testing.T) {
			buggy := func(t testing.TB) { bug.body(t, false) }
			found := explore(t, options, buggy)
			found.requireFailure(bug.kind)
			require.NotEqual(t, "default", found.schedule())
			require.LessOrEqual(t, len(strings.Fields(found.schedule())), 3, "the schedule is not minimized")
			t.Log(found.failure)

			t.Setenv("WLMSIM_SCHEDULE", found.schedule())
			replayed := explore(t, options, buggy)
			require.Contains(t, replayed.failure, "found in schedule 2\n")
			require.Equal(t, withoutCount(found.failure), withoutCount(replayed.failure))
		})
		t.Run(bug.name+", fixed", func(t *testing.T) {
			needHooks(t)
			options.Schedules = schedules()
			interleave.Test(t, options, func(t testing.TB) { bug.body(t, true) })
		})
	}
}

// bucket admits up to limit clients under one mutex.
func bucket(t testing.TB, limit int) (client func()) {
	var mu sync.Mutex
	inFlight := 0
	return func() {
		mu.Lock()
		admitted := inFlight < limit
		if admitted {
			inFlight++
		}
		assert.LessOrEqual(t, inFlight, limit)
		mu.Unlock()
		if admitted {
			mu.Lock()
			inFlight--
			mu.Unlock()
		}
	}
}

func independent(testing.TB) {
	count := func() {
		own := new(atomic.Int32)
		for range 3 {
			own.Add(1)
		}
	}
	together(count, count, count)
}

func TestSmallTestsAreExhaustedWithDefaultOptions(t *testing.T) {
	testenv.Slow(t)
	needHooks(t)
	requireComplete := func(name string, options interleave.Options, body func(testing.TB)) {
		t.Run(name, func(t *testing.T) {
			if testenv.Soak() {
				require.Regexp(t, "is covered", explore(t, options, body).log)
			}
			// Without -race the other searches use up the budget, of which the reduction has a third.
			options.Schedules = 10_000 / 3
			schedules, complete := interleave.Exhaust(t, options, true, body)
			require.True(t, complete)
			t.Log(schedules, "schedules")
		})
	}
	for _, bug := range limiterBugs {
		requireComplete(bug.name, interleave.Options{EarlyTimers: bug.earlyTimers}, func(t testing.TB) { bug.body(t, true) })
	}
	requireComplete("independent goroutines", defaults, independent)
	requireComplete("one bucket", defaults, func(t testing.TB) {
		client := bucket(t, 2)
		together(client, client, client)
	})
	requireComplete("two buckets", defaults, func(t testing.TB) {
		first, second := bucket(t, 1), bucket(t, 1)
		together(first, first, second, second)
	})
}

func TestTheSearchEndsEarlyOnlyUnderTheRaceDetector(t *testing.T) {
	log := explore(t, interleave.Options{Schedules: 500}, independent).log
	if interleave.DetectsRaces {
		require.Regexp(t, `(?s)in 500 schedules .*\nThe other 3\d\d were random.*\n.* is covered\.\n`, log)
	} else {
		require.Regexp(t, `(?s)in 500 schedules .*\nThe other 250 were random.*\nEvery order of the lock, channel and atomic operations is covered.*not explored.*data races \(to detect them`, log)
	}
}

// schedules is the budget of a test that passes.
func schedules() int {
	if testenv.Soak() {
		return 0
	}
	if testing.Short() { // with the race detector and coverage, after a run without them
		return 200
	}
	return 1000
}

func lostUpdate(t testing.TB, fixed bool) {
	var inFlight atomic.Int32
	inFlight.Store(2)
	release := func() {
		if fixed {
			inFlight.Add(-1)
		} else {
			inFlight.Store(inFlight.Load() - 1)
		}
	}
	together(release, release)
	assert.Zero(t, inFlight.Load())
}

func checkThenAct(t testing.TB, fixed bool) {
	var mu sync.RWMutex
	inFlight := 0
	acquire := func() {
		mu.RLock()
		full := inFlight >= 1
		mu.RUnlock()
		mu.Lock()
		defer mu.Unlock()
		if !full && (!fixed || inFlight < 1) {
			inFlight++
		}
	}
	together(acquire, acquire)
	require.Equal(t, 1, inFlight)
}

func rollback(t testing.TB, fixed bool) {
	const limit = 2
	var used atomic.Int32
	acquire := func(n int32) bool {
		for fixed {
			if old := used.Load(); old+n > limit || used.CompareAndSwap(old, old+n) {
				return old+n <= limit
			}
		}
		if used.Add(n) > limit {
			used.Add(-n)
			return false
		}
		return true
	}
	together(func() { acquire(3) }, func() { require.True(t, acquire(1)) })
}

func lostWakeUp(_ testing.TB, fixed bool) {
	var free atomic.Bool
	released := sync.NewCond(new(sync.Mutex))
	acquire := func() {
		released.L.Lock()
		defer released.L.Unlock()
		for !free.Load() {
			released.Wait()
		}
	}
	release := func() {
		if fixed {
			released.L.Lock()
			defer released.L.Unlock()
		}
		free.Store(true)
		released.Signal()
	}
	together(acquire, release)
}

func waitWithoutLoop(t testing.TB, fixed bool) {
	free := 1
	released := sync.NewCond(new(sync.Mutex))
	use := func() {
		released.L.Lock()
		for free == 0 {
			released.Wait()
			if !fixed {
				break
			}
		}
		free--
		assert.GreaterOrEqual(t, free, 0)
		released.L.Unlock()

		released.L.Lock()
		free++
		released.L.Unlock()
		released.Signal()
	}
	together(use, use, use)
}

func lockOrder(_ testing.TB, fixed bool) {
	var buckets [2]sync.Mutex
	lend := func(from, to int) {
		if fixed && from > to {
			from, to = to, from
		}
		buckets[from].Lock() // the first bucket
		defer buckets[from].Unlock()
		buckets[to].Lock() // the second bucket
		defer buckets[to].Unlock()
	}
	together(func() { lend(0, 1) }, func() { lend(1, 0) })
}

func TestADeadlockDoesNotCallAWaitingWriterAHolder(t *testing.T) {
	o := explore(t, interleave.Options{}, func(testing.TB) {
		var mu sync.RWMutex
		together(func() {
			mu.RLock()
			defer mu.RUnlock()
			mu.RLock()
			defer mu.RUnlock()
		}, func() {
			mu.Lock()
			defer mu.Unlock()
		})
	})
	require.Contains(t, o.failure, "the lock is reserved for goroutine g2, which called RWMutex.Lock")
	require.Contains(t, o.failure, "the lock is held by goroutine g1, which called RWMutex.RLock")
}

func TestADeadlockNamesWaitersAndHolders(t *testing.T) {
	o := explore(t, interleave.Options{}, func(t testing.TB) { lockOrder(t, false) })
	holds, waits := lineWith(t, "the first bucket"), lineWith(t, "the second bucket")
	for waiter, holder := range map[string]string{"g1": "g2", "g2": "g1"} {
		require.Regexp(t, waiter+" is blocked in Mutex.Lock at "+waits+"\n(    called by .*\n)*"+
			"    the lock is held by goroutine "+holder+", which called Mutex.Lock at "+holds+"\n", o.failure)
	}
	require.Regexp(t, `step +body +g1 +g2\b`, o.failure)
	require.Contains(t, o.failure, "preempted before Mutex.Lock at "+waits)
	require.Regexp(t, `replay: WLMSIM_SCHEDULE='g1#3:g2' go test -overlay "\$\(wlmsim overlay\)" .*`+
		`-count=1 -run '\^TestADeadlockNamesWaitersAndHolders\$' github.com/wlmsim/wlmsim/sim/interleave$`, o.failure)
}

func readLockTwice(t testing.TB, fixed bool) {
	var mu sync.RWMutex
	limit := 1
	getLimit := func() int {
		mu.RLock()
		defer mu.RUnlock()
		return limit
	}
	admit := func() {
		mu.RLock()
		defer mu.RUnlock()
		if fixed {
			assert.Positive(t, limit)
		} else {
			assert.Positive(t, getLimit())
		}
	}
	setLimit := func() {
		mu.Lock()
		defer mu.Unlock()
		limit = 2
	}
	together(admit, setLimit)
}

// queue is a limiter whose requests wait for a permit. Unless it is fixed, a request that gives up
// does not look whether it was granted one meanwhile.
type queue struct {
	fixed   bool
	mu      sync.Mutex
	free    int
	waiters []chan struct{}
}

func acquire[T any](q *queue, giveUp <-chan T) bool {
	q.mu.Lock()
	if q.free > 0 {
		q.free--
		q.mu.Unlock()
		return true
	}
	granted := make(chan struct{})
	q.waiters = append(q.waiters, granted)
	q.mu.Unlock()
	select {
	case <-granted:
		return true
	case <-giveUp:
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	if i := slices.Index(q.waiters, granted); i >= 0 {
		q.waiters = slices.Delete(q.waiters, i, i+1)
		return false
	}
	return q.fixed
}

func (q *queue) release() {
	q.mu.Lock()
	defer q.mu.Unlock()
	if len(q.waiters) == 0 {
		q.free++
		return
	}
	close(q.waiters[0])
	q.waiters = q.waiters[1:]
}

func grantAgainstCancel(t testing.TB, fixed bool) {
	q := &queue{fixed: fixed}
	ctx, cancel := context.WithCancel(t.Context())
	use := func() {
		if acquire(q, ctx.Done()) {
			q.release()
		}
	}
	together(use, q.release, cancel)
	require.Equal(t, 1, q.free)
}

func grantAgainstTimer(t testing.TB, fixed bool) {
	q := &queue{fixed: fixed}
	use := func() {
		if acquire(q, time.After(time.Minute)) {
			q.release()
		}
	}
	together(use, q.release)
	require.Equal(t, 1, q.free)
}

func doubleClose(_ testing.TB, fixed bool) {
	var mu sync.Mutex
	closed := make(chan struct{})
	shutDown := func() {
		if fixed {
			mu.Lock()
			defer mu.Unlock()
		}
		select {
		case <-closed:
		default:
			close(closed)
		}
	}
	together(shutDown, shutDown)
}

// The lock orders the send and the close for the race detector, but not the check and the send.
func sendAfterClose(_ testing.TB, fixed bool) {
	var mu sync.Mutex
	var closed atomic.Bool
	permits := make(chan struct{}, 1)
	release := func() {
		if closed.Load() {
			return
		}
		mu.Lock()
		defer mu.Unlock()
		if !fixed || !closed.Load() {
			permits <- struct{}{}
		}
	}
	shutDown := func() {
		mu.Lock()
		defer mu.Unlock()
		closed.Store(true)
		close(permits)
	}
	together(release, shutDown)
}

func abandonedSender(t testing.TB, fixed bool) {
	granted := make(chan bool)
	if fixed {
		granted = make(chan bool, 1)
	}
	ctx, cancel := context.WithTimeout(t.Context(), time.Second)
	defer cancel()
	go func() { granted <- true }()
	select {
	case <-granted:
	case <-ctx.Done():
	}
}

func tornRead(t testing.TB, fixed bool) {
	type limits struct{ soft, hard int }
	var current atomic.Pointer[limits]
	current.Store(&limits{10, 20})
	admit := func() {
		first := current.Load()
		second := first
		if !fixed {
			second = current.Load()
		}
		assert.Less(t, first.soft, second.hard)
	}
	together(admit, func() { current.Store(&limits{1, 2}) })
}

func evictedBucket(t testing.TB, fixed bool) {
	var mu sync.Mutex
	var buckets sync.Map
	var admitted atomic.Int32
	locked := func(f func()) func() {
		return func() {
			if fixed {
				mu.Lock()
				defer mu.Unlock()
			}
			f()
		}
	}
	acquire := locked(func() {
		bucket, _ := buckets.LoadOrStore("alice", new(atomic.Bool))
		if bucket.(*atomic.Bool).CompareAndSwap(false, true) {
			admitted.Add(1)
		}
	})
	evictIdle := locked(func() {
		if bucket, ok := buckets.Load("alice"); ok && !bucket.(*atomic.Bool).Load() {
			buckets.Delete("alice")
		}
	})
	together(acquire, evictIdle, acquire)
	require.EqualValues(t, 1, admitted.Load())
}

func admittedDuringShutdown(t testing.TB, fixed bool) {
	var closing, closed atomic.Bool
	var inFlight atomic.Int32
	serve := func() {
		if closing.Load() {
			return
		}
		inFlight.Add(1)
		defer inFlight.Add(-1)
		if !fixed || !closing.Load() {
			assert.False(t, closed.Load())
		}
	}
	shutDown := func() {
		closing.Store(true)
		for inFlight.Load() > 0 {
			time.Sleep(time.Millisecond)
		}
		closed.Store(true)
	}
	together(serve, shutDown)
}

func droppedRelease(t testing.TB, fixed bool) {
	var mu sync.Mutex
	inFlight := 2
	release := func() {
		if !mu.TryLock() {
			if !fixed {
				return
			}
			mu.Lock()
		}
		inFlight--
		mu.Unlock()
	}
	together(release, release)
	require.Zero(t, inFlight)
}

func BenchmarkSmallLimiter(b *testing.B) {
	needHooks(b)
	const schedules = 5000
	body := func(t testing.TB) {
		q := &queue{fixed: true, free: 1}
		ctx, cancel := context.WithCancel(t.Context())
		use := func() {
			if acquire(q, ctx.Done()) {
				q.release()
			}
		}
		together(use, use, use, cancel)
		require.Equal(t, 1, q.free)
	}
	explore(b, interleave.Options{Schedules: 10}, body) // reads the sources, once per process
	for b.Loop() {
		require.Contains(b, explore(b, interleave.Options{Schedules: schedules}, body).log, "no failure found in 5000 schedules")
	}
	b.ReportMetric(float64(b.N*schedules)/b.Elapsed().Seconds(), "schedules/s")
}
