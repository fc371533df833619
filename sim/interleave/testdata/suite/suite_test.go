package suite

import (
	"fmt"
	"os"
	"sync"
	"sync/atomic"
	"testing"

	"go.uber.org/goleak"

	"github.com/wlmsim/wlmsim/sim/interleave"
)

func TestMain(m *testing.M) {
	if os.Getenv("SUITE_USES_MAIN") != "" {
		interleave.Main(m)
		if err := goleak.Find(); err != nil {
			panic(err)
		}
		os.Exit(0)
	}

	interleave.Enable()
	fmt.Println("setup")
	goleak.VerifyTestMain(m, goleak.Cleanup(func(code int) {
		fmt.Println("teardown")
		os.Exit(code)
	}))
}

func TestOrdinary(t *testing.T) {
	switch os.Getenv("SUITE_INPUT") {
	case "fail":
		t.Error("an ordinary failure")
	case "leak":
		go func() { select {} }()
	}
}

func TestExplored(t *testing.T) {
	interleave.Test(t, interleave.Options{Schedules: 100}, func(testing.TB) {
		var n atomic.Int32
		var wg sync.WaitGroup
		wg.Go(func() { Increment(&n) })
		wg.Go(func() { Increment(&n) })
		wg.Wait()
	})
}

func BenchmarkIncrement(b *testing.B) {
	var n atomic.Int32
	for b.Loop() {
		Increment(&n)
	}
}
