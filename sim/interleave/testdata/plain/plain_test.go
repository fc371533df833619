// Package plain is what a user writes. Its tests are run by those of package interleave.
package plain

import (
	"crypto/subtle"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"

	"github.com/wlmsim/wlmsim/sim/interleave"
	"github.com/wlmsim/wlmsim/sim/interleave/testdata/plain/counter"
)

func TestMain(m *testing.M) { interleave.Main(m) }

var drawn = rand.Uint64()

func large() map[int]bool {
	m := map[int]bool{}
	for i := range 30 {
		m[i] = true
	}
	return m
}

func TestOrdinary(t *testing.T) {
	t.Parallel()
	t.Log("without intrinsics:", subtle.ConstantTimeByteEq(byte(drawn), 1))
	t.Log("number:", drawn)
	t.Log("order:", slices.Collect(maps.Keys(large())))
}

func TestLostUpdate(t *testing.T) {
	t.Parallel()
	interleave.Test(t, interleave.Options{}, func(t testing.TB) {
		t.Log("explored:", slices.Collect(maps.Keys(large())))
		var n int32
		var wg sync.WaitGroup
		wg.Go(func() { counter.Increment(&n) })
		wg.Go(func() { counter.Increment(&n) })
		wg.Wait()
		if n != 2 {
			t.Error("an update is lost")
		}
	})
}
