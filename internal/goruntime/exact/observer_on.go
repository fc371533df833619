//go:build exact

package exact

import _ "unsafe" // for go:linkname

// observe is defined in the runtime by the build overlay; see package internal/goruntime/overlay.
//
//go:linkname observe runtime.wlmsimObserve
func observe(on bool)

// BeginObserving makes the calling goroutine the observer: until [EndObserving], its timers and selects do not change
// the order of the run's other events.
func BeginObserving() { observe(true) }

// EndObserving makes the observer an ordinary goroutine again.
func EndObserving() { observe(false) }
