package main_test

import (
	"sync"
	"testing"

	"github.com/wlmsim/wlmsim/sim/interleave"
)

func TestMain(m *testing.M) { interleave.Main(m) }

func TestExplored(t *testing.T) {
	interleave.Test(t, interleave.Options{Schedules: 10}, func(testing.TB) {
		var wg sync.WaitGroup
		wg.Go(func() {})
		wg.Wait()
	})
}
