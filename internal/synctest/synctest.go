package synctest

import (
	"testing"

	"github.com/wlmsim/wlmsim/internal/synctest/unseeded"
	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/exact"
)

// Wait is that of testing/synctest. As a variable, it adds no frame to stacks.
var Wait = unseeded.Wait

// Test runs f in a new bubble. Each bubble of a test has another seed.
func Test(t *testing.T, f func(*testing.T)) {
	defer Guard(testenv.Seed(t))()
	unseeded.Test(t, f)
}

// Guard seeds and protects a bubble that a library starts, until the returned function is called.
// A property test passes the same seed each time, so that its failure survives shrinking.
func Guard(seed uint64) (end func()) {
	if !exact.Enabled || testenv.Unseeded() {
		return unseeded.Guard()
	}
	exact.Begin(seed, exact.Options{}) // This leaves one processor, which is all the protection needed.
	return exact.End
}
