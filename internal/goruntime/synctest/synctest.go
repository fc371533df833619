package synctest

import (
	"testing"
	"testing/synctest"

	"github.com/wlmsim/wlmsim/internal/goruntime/exact"
	"github.com/wlmsim/wlmsim/internal/testenv"
)

// Wait is testing/synctest.Wait. It is a variable, and not a wrapper function, so that it adds no frame to stacks.
var Wait = synctest.Wait

// Test runs f in a new bubble. Each bubble of a test has another seed.
func Test(t *testing.T, f func(*testing.T)) {
	defer Guard(testenv.Seed(t))()
	synctest.Test(t, f)
}

// Guard is for a synctest bubble that a library starts itself, without calling [Test]. Call Guard before that
// bubble starts, and call end afterwards. In the deterministic build, it seeds the bubble's schedule, unless
// WLMSIM_STARTUP_SEED is "random". A property test should pass the same seed each time, so that its failure
// recurs during shrinking.
func Guard(seed uint64) (end func()) {
	if !exact.Enabled || testenv.Unseeded() {
		return func() {}
	}
	exact.Begin(seed)
	return exact.End
}
