//go:build race && !go1.27

package unseeded

import (
	"runtime"
	"sync"
	"testing"
	"testing/synctest"
)

// These variables are global, because GOMAXPROCS applies to the whole process. bubbles counts the bubbles that
// currently exist.
var (
	mu                  sync.Mutex
	bubbles, processors int // processors is GOMAXPROCS from before the first of these bubbles.
)

func init() {
	Guard = func() func() {
		count(1)
		return func() { count(-1) }
	}
	Test = func(t *testing.T, f func(*testing.T)) {
		defer Guard()()
		synctest.Test(t, f)
	}
}

// count adds change to the number of bubbles. It sets GOMAXPROCS to 1 when the first bubble starts, and restores
// it when the last one ends. It hides its lock from the race detector, which would otherwise consider one bubble
// ordered before the next, and miss races between them.
//
//go:norace
func count(change int) {
	runtime.RaceDisable()
	defer runtime.RaceEnable()
	mu.Lock()
	defer mu.Unlock()
	if bubbles == 0 {
		processors = runtime.GOMAXPROCS(1)
	}
	if bubbles += change; bubbles == 0 {
		runtime.GOMAXPROCS(processors)
	}
}
