package synctest_test

import (
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"strings"
	"sync"
	"testing"
	unseeded "testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/goruntime/exact"
	"github.com/wlmsim/wlmsim/internal/goruntime/synctest"
)

// printSchedule prints a line with the order in which equal timers fire, and a random number.
func printSchedule(*testing.T) {
	var all sync.WaitGroup
	for i := range 20 {
		all.Go(func() {
			time.Sleep(time.Second)
			fmt.Print(i, " ")
		})
	}
	all.Wait()
	fmt.Println(rand.Uint64())
}

func TestBubblesFollowFromTheSeed(t *testing.T) {
	const child = "WLMSIM_TEST_PRINT_SCHEDULES"
	if os.Getenv(child) != "" {
		synctest.Test(t, printSchedule)
		synctest.Test(t, printSchedule)
		defer synctest.Guard(1)() // This stands for a scenario with a fixed seed.
		unseeded.Test(t, printSchedule)
		return
	}
	if !exact.Enabled {
		t.Skip("needs the deterministic build")
	}
	schedules := func(seed string) []string {
		c := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$")
		c.Env = append(os.Environ(), child+"=1", "WLMSIM_STARTUP_SEED="+seed)
		out, err := c.Output()
		require.NoError(t, err)
		return strings.Split(string(out), "\n")[:3]
	}
	usual, other := schedules(""), schedules("7")
	require.Equal(t, usual, schedules(""))
	require.Equal(t, other, schedules("7"))
	require.NotEqual(t, usual[0], usual[1], "two bubbles of one test")
	for i := range usual {
		require.NotEqual(t, usual[i], other[i], "bubble %d with another seed", i)
	}
	require.NotEqual(t, schedules("random"), schedules("random"))
}
