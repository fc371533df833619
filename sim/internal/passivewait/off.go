//go:build !exact

package passivewait

// Enter makes the calling goroutine the observer.
func Enter() {}

// Leave makes the observer an ordinary goroutine again.
func Leave() {}
