//go:build exact

package exact_test

import (
	"os"
	"os/exec"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"
)

// A loop without calls never yields, so it would keep the run's only processor.
func TestBusyGoroutineOutsideNeitherStopsNorChangesARun(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	// Run this test in a child process. A busy goroutine changes the scheduler for the rest of the process,
	// and the other tests need the ordinary scheduler.
	const child = "WLMSIM_TEST_BUSY"
	if os.Getenv(child) == "" {
		t.Setenv(child, "1")
		out, err := exec.Command(os.Args[0], "-test.v", "-test.timeout=10m", "-test.run=^"+t.Name()+"$").CombinedOutput()
		require.NoError(t, err, "%s", out)
		require.Contains(t, string(out), "--- PASS: "+t.Name())
		return
	}

	alone := wakeOrder(t, 0)

	var stop atomic.Bool
	defer stop.Store(true)
	go func() {
		for !stop.Load() {
		}
	}()
	for range 5 {
		require.Equal(t, alone, wakeOrder(t, 0))
	}
}
