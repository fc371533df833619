//go:build !exact

package passivewait

// Enter does nothing in the normal build. In the deterministic build, it makes the calling goroutine the observer,
// whose waits do not change the run.
func Enter() {}

// Leave undoes [Enter], and so does nothing in the normal build.
func Leave() {}
