package simtest_test

import (
	"context"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/goruntime/gotest"
	"github.com/wlmsim/wlmsim/sim/interleave"
	"github.com/wlmsim/wlmsim/sim/simtest"
	"github.com/wlmsim/wlmsim/wlm"
)

// exploreWithoutSamples explores a node with a limiter and a limit of one. It leaves the body out of each
// sampled schedule, which it knows by its other random numbers. Only those depend on the test's name.
func exploreWithoutSamples(t *testing.T, bounds interleave.Options, limiter func() limiterFunc, actors func(*simtest.SingleNode)) *fatal {
	var unsampled uint64
	body := func(t testing.TB) {
		drawn := rand.Uint64()
		if unsampled == 0 {
			unsampled = drawn
		}
		if drawn == unsampled {
			actors(simtest.Node(t, withLimiter(limitOfOne, limiter)))
		}
	}
	return interleavedBody(t, bounds, body)
}

// newDraining drops its counter when that is zero, although another search may already have it.
func newDraining() limiterFunc {
	var counters sync.Map
	return func(_ context.Context, b wlm.Bucket, limit int) (func(), bool) {
		counter, _ := counters.LoadOrStore(b, new(atomic.Int64))
		held := counter.(*atomic.Int64)
		release := func() {
			if held.Add(-1) == 0 {
				counters.Delete(b)
			}
		}
		if held.Add(1) > int64(limit) {
			release()
			return nil, false
		}
		return release, true
	}
}

// newLosingWakeUps wakes no search that has found the permit taken, but does not wait yet.
func newLosingWakeUps() limiterFunc {
	var taken atomic.Bool
	freed := make(chan bool)
	release := func() {
		taken.Store(false)
		select {
		case freed <- true:
		default:
		}
	}
	return func(ctx context.Context, _ wlm.Bucket, _ int) (func(), bool) {
		for !taken.CompareAndSwap(false, true) {
			select {
			case <-freed:
			case <-ctx.Done():
				return nil, false
			}
		}
		return release, true
	}
}

// newSweeping has a goroutine that replaces an idle counter, although a search may have come since it looked.
func newSweeping() limiterFunc {
	var mu sync.Mutex
	held := new(int)
	locked := func(f func()) {
		mu.Lock()
		defer mu.Unlock()
		f()
	}
	sweep := func() {
		var idle bool
		locked(func() { idle = *held == 0 })
		if idle {
			locked(func() { held = new(int) })
		}
	}
	return func(_ context.Context, _ wlm.Bucket, limit int) (func(), bool) {
		mu.Lock()
		defer mu.Unlock()
		counter := held
		if *counter >= limit {
			return nil, false
		}
		*counter++
		return func() { locked(func() { *counter-- }); go sweep() }, true
	}
}

// newHandingOver passes its permit to the only waiter, although that may have left since it looked.
func newHandingOver() limiterFunc {
	type waiter struct {
		ctx    context.Context
		handed chan bool
	}
	var taken atomic.Bool
	var waiting atomic.Pointer[waiter]
	release := func() {
		if w := waiting.Swap(nil); w != nil && w.ctx.Err() == nil {
			close(w.handed)
		} else {
			taken.Store(false)
		}
	}
	return func(ctx context.Context, _ wlm.Bucket, _ int) (func(), bool) {
		if taken.CompareAndSwap(false, true) {
			return release, true
		}
		w := &waiter{ctx, make(chan bool)}
		waiting.Store(w)
		select {
		case <-w.handed:
		case <-ctx.Done():
		}
		select {
		case <-w.handed:
			return release, true
		default:
			return nil, false
		}
	}
}

// afterShards makes a limiter larger: each search first reads some counters, in a loop.
func afterShards(count int, newLimiter func() limiterFunc) func() limiterFunc {
	return func() limiterFunc {
		shards := make([]atomic.Int32, count)
		acquire := newLimiter()
		return func(ctx context.Context, b wlm.Bucket, limit int) (func(), bool) {
			for i := range shards {
				shards[i].Load()
			}
			return acquire(ctx, b, limit)
		}
	}
}

func threeQuickSearches(n *simtest.SingleNode) {
	quick := simtest.Search{Group: "g"}
	for _, search := range []*simtest.PendingSearch{n.Search(quick), n.Search(quick), n.Search(quick)} {
		search.Wait()
	}
}

func TestNodeFindsOnePreemptionInALimiterWithoutSamples(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	twoAfterOne := func(n *simtest.SingleNode) {
		n.Search(simtest.Search{Group: "g"}).Wait()
		n.Search(slow)
		n.Search(slow)
	}
	cancelAtRelease := func(n *simtest.SingleNode) {
		n.Search(slow).AwaitRunning()
		waiting := n.Search(slow)
		time.Sleep(slow.Takes)
		waiting.Cancel()
	}

	for _, row := range []struct {
		name    string
		limiter func() limiterFunc
		actors  func(*simtest.SingleNode)
		want    string
	}{
		{"one deviation after a long loop", afterShards(64, newDraining), threeQuickSearches, "permits_bounded failed"},
		{"suspension until all others block", newLosingWakeUps, threeQuickSearches, "deadlock"},
		{"suspension until one search is admitted", newSweeping, twoAfterOne, "permits_bounded failed"},
		{"preemption of the second to arrive", newHandingOver, cancelAtRelease, "permits_return failed"},
	} {
		t.Run(row.name, func(t *testing.T) {
			failure := exploreWithoutSamples(t, interleave.Options{Schedules: 200}, row.limiter, row.actors).text
			require.Contains(t, failure, row.want)

			t.Setenv(gotest.ScheduleVariable, replayed.FindStringSubmatch(failure)[1])
			require.Contains(t, exploreWithoutSamples(t, interleave.Options{Schedules: 1}, row.limiter, row.actors).text, row.want)
		})
	}
}

// newFreeList keeps two permits on a lock-free stack. It has the ABA problem: a slot can be acquired and released
// between the load of its successor and the swap. That takes one preemption, but two deviations.
func newFreeList() limiterFunc {
	type slot struct{ next atomic.Pointer[slot] }
	var head atomic.Pointer[slot]
	push := func(s *slot) {
		for pushed := false; !pushed; {
			top := head.Load()
			s.next.Store(top)
			pushed = head.CompareAndSwap(top, s)
		}
	}
	push(new(slot))
	push(new(slot))
	return func(context.Context, wlm.Bucket, int) (func(), bool) {
		for s := head.Load(); s != nil; s = head.Load() {
			if head.CompareAndSwap(s, s.next.Load()) {
				return func() { push(s) }, true
			}
		}
		return nil, false
	}
}

func TestPluginSearchRunsUnderEveryBudget(t *testing.T) {
	o := withLimiter("groups: {g: {node_limit: 2}}", newFreeList)
	for _, bounds := range []interleave.Options{{Schedules: 200}, {}, {Timeout: time.Hour}} {
		failure := interleaved(t, bounds, o, func(_ testing.TB, n *simtest.SingleNode) {
			for _, takes := range []time.Duration{0, 0, time.Second} {
				n.Search(simtest.Search{Group: "g", Takes: takes})
			}
		})
		require.Regexp(t, `(?s)^invariant permits_\w+ failed.*found in schedule \d\d?\n`, failure, "%+v", bounds)
	}
}

// No preemption of the limiter reorders the updates. The bounded search does, and must not wait for those
// preemptions, which in a larger limiter would use up the budget.
func TestNodeFindsARaceInTheNodeBesideALargeLimiter(t *testing.T) {
	const newerLimit = 3
	expectsNewerLimit := func() limiterFunc {
		permits := make(chan bool, newerLimit)
		return func(_ context.Context, _ wlm.Bucket, limit int) (func(), bool) {
			if limit != newerLimit {
				panic("the updates were reordered")
			}
			select {
			case permits <- true:
				return func() { <-permits }, true
			default:
				return nil, false
			}
		}
	}
	twoUpdates := func(n *simtest.SingleNode) {
		older := n.PutGroup(simtest.Group{Name: "g", NodeLimit: 2})
		newer := n.PutGroup(simtest.Group{Name: "g", NodeLimit: newerLimit})
		older.Wait()
		newer.Wait()
		n.Search(slow)
		n.Search(slow)
	}
	// The bounded search gives up if the first schedule has more alternatives than the budget. It has about 200.
	f := exploreWithoutSamples(t, interleave.Options{Schedules: 400}, afterShards(16, expectsNewerLimit), twoUpdates)
	require.Contains(t, f.text, "the updates were reordered")
	require.Regexp(t, `found in schedule [12]\d\b`, f.text)
}

// Half of the main search stays with sampling, which finds most races inside the node.
func TestNodeWithASmallLimiterLosesNoSamples(t *testing.T) {
	unsampled := 0
	f := exploreWithoutSamples(t, interleave.Options{Schedules: 100}, newDraining, func(n *simtest.SingleNode) {
		unsampled++
		n.Search(slow)
		n.Search(slow)
	})
	require.Regexp(t, `(?s)no failure found in 100 schedules .*\nThe other 10 were random`, f.log, f.text)
	require.LessOrEqual(t, unsampled, 46, "the first schedule, and half of the other 90")
}

// The other searches spin for as long as the holder of the lock is suspended.
func TestNodeSuspensionInASpinLockIsNoLivelock(t *testing.T) {
	spinning := func() limiterFunc {
		var locked atomic.Bool
		held := 0
		add := func(n, limit int) bool {
			for !locked.CompareAndSwap(false, true) {
			}
			defer locked.Store(false)
			if held+n > limit {
				return false
			}
			held += n
			return true
		}
		return func(_ context.Context, _ wlm.Bucket, limit int) (func(), bool) {
			return func() { add(-1, limit) }, add(1, limit)
		}
	}
	f := exploreWithoutSamples(t, interleave.Options{Schedules: 20, MaxSteps: 1000}, spinning, threeQuickSearches)
	require.Empty(t, f.text)
	require.Contains(t, f.log, "Apart from round-robin scheduling, only a sample")
	require.Contains(t, f.log, "only sampled:\n  - some schedules with a single preemption (raise Options.Schedules)")
	require.NotContains(t, f.log, "warning")
}

// The first schedule decides whether there is a plugin search. Only that one starts a node, since thousands of
// nodes would take minutes. The plugin search then preempts the test's own steps. No strategy finishes, so each
// has 5,000 turns, except that the search ends before the reduction's last.
func TestPluginSearchTakesNothingFromTheDefaultBudget(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	var unsampled uint64
	samples := 0
	f := interleavedBody(t, interleave.Options{}, func(t testing.TB) {
		drawn := rand.Uint64()
		if unsampled == 0 {
			unsampled = drawn
			simtest.Node(t, withLimiter(limitOfOne, newWaiting)).Search(slow).Wait()
		}
		if drawn != unsampled {
			samples++
			return
		}
		var steps atomic.Int32
		var all sync.WaitGroup
		for range 4 {
			all.Go(func() {
				for range 5 {
					steps.Add(1)
				}
			})
		}
		all.Wait()
	})
	require.Regexp(t, `(?s)no failure found in 15999 schedules .*\nThe other 1000 were random`, f.log, f.text)
	require.Greater(t, samples, 5000+1000, "the plugin search owes further samples")
}
