//go:build race && !go1.27

package unseeded

import (
	"runtime"
	"sync"
	"testing"
	"testing/synctest"
)

// The number of processors belongs to the process, so the count of its bubbles does too.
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

// count hides its lock from the race detector, which would otherwise consider one bubble ordered
// before the next, and miss races between them.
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
