//go:build exact

package passivewait

import _ "unsafe" // for go:linkname

// observe is defined in the runtime by the build overlay; see package sim/exact/overlay.
//
//go:linkname observe runtime.wlmsimObserve
func observe(on bool)

// Enter makes the calling goroutine the observer: until [Leave], its timers and selects do not change the order of
// the run's other events.
func Enter() { observe(true) }

// Leave makes the observer an ordinary goroutine again.
func Leave() { observe(false) }
