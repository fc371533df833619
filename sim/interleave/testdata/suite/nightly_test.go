//go:build nightly

package suite

import (
	"testing"

	"github.com/wlmsim/wlmsim/sim/interleave"
)

// This file is built if go test is given its name, although the tag is missing.
func TestNightly(t *testing.T) {
	interleave.Test(t, interleave.Options{}, func(t testing.TB) { t.Error("a nightly failure") })
}
