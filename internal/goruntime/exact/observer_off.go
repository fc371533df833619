//go:build !exact

package exact

// This file lets one goroutine of a simulated run wait and look at the run without changing it.
//
// In the deterministic build, each timer and each select draws from the random stream that orders
// the whole run. One more wait would therefore move every later event, and adding the step
// {at: 3s, expect: ...} to a scenario would give another run than the one being investigated.
//
//	BeginObserving()
//	time.Sleep(time.Second)
//	look()
//	EndObserving()
//
// Between the two calls, the goroutine is called the observer, and draws nothing from that stream. When it wakes
// up, it runs before the goroutines that are ready, and leaves their order as it is. It must not yield, wake or
// start other goroutines, or create timers for them. A run has at most one observer.
//
// In the normal build nothing is ordered by a seed, and both functions do nothing.

// BeginObserving does nothing in the normal build. In the deterministic build, it makes the calling goroutine the
// observer, whose waits do not change the run.
func BeginObserving() {}

// EndObserving undoes [BeginObserving], and so does nothing in the normal build.
func EndObserving() {}
