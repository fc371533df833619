//go:build exact

package passivewait

import _ "unsafe" // for go:linkname

// This function is in the overlay.
//
//go:linkname observe runtime.wlmsimObserve
func observe(on bool)

// Enter makes the calling goroutine the observer.
func Enter() { observe(true) }

// Leave makes the observer an ordinary goroutine again.
func Leave() { observe(false) }
