package synctest

import (
	"testing"

	"github.com/wlmsim/wlmsim/internal/goruntime/exact"
	"github.com/wlmsim/wlmsim/internal/goruntime/unseeded"
	"github.com/wlmsim/wlmsim/internal/testenv"
)

// Wait is testing/synctest.Wait. It is a variable, and not a wrapper function, so that it adds no frame to stacks.
var Wait = unseeded.Wait

// Test runs f in a new bubble. Each bubble of a test has another seed.
func Test(t *testing.T, f func(*testing.T)) {
	defer Guard(testenv.Seed(t))()
	unseeded.Test(t, f)
}

// Guard is for a synctest bubble that a library starts itself, without calling [Test]. Call Guard before that
// bubble starts, and call end afterwards. In the deterministic build, it seeds the bubble's schedule, unless
// WLMSIM_STARTUP_SEED is "random". In any build, it avoids a crash of Go 1.26's race detector; see package
// unseeded. A property test should pass the same seed each time, so that its failure recurs during shrinking.
func Guard(seed uint64) (end func()) {
	if !exact.Enabled || testenv.Unseeded() {
		return unseeded.Guard()
	}
	exact.Begin(seed) // Begin sets GOMAXPROCS to 1, which avoids the race detector's crash too.
	return exact.End
}
