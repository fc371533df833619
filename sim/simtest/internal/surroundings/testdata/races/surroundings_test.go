package races

import (
	"context"
	"os"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/wlmsim/wlmsim/sim/interleave"
	"github.com/wlmsim/wlmsim/sim/simtest"
)

var garbage []*int

// TestMain starts the goroutine that the variable BUSY selects. It runs until the process ends.
func TestMain(m *testing.M) {
	go func() {
		switch os.Getenv("BUSY") {
		case "spinning":
			for {
			}
		case "allocating":
			for {
				garbage = make([]*int, 128)
				for range 10_000 {
				}
			}
		case "allocating between sleeps":
			for range time.Tick(20 * time.Millisecond) {
				garbage = make([]*int, 1<<17)
			}
		}
	}()
	m.Run()
}

// runFor runs a simulation that takes some real time, and calls begun in it.
func runFor(t *testing.T, d time.Duration, begun func()) {
	inside, over := make(chan bool), make(chan bool)
	go func() {
		<-inside
		begun()
		time.Sleep(d)
		close(over)
	}()
	simtest.Run(t, simtest.Options{Scenario: smallCluster}, func(*simtest.Cluster) {
		close(inside)
		<-over
	})
}

func TestSlowNeighbor(t *testing.T) {
	t.Parallel()
	runFor(t, 2*time.Second, func() {})
}

// In the deterministic build, the first schedule waits for the run.
func TestExploreAfterALongWait(t *testing.T) {
	deadline, _ := t.Deadline()
	var explored sync.WaitGroup
	defer explored.Wait()
	explored.Add(1)
	runFor(t, time.Until(deadline)*3/5, func() {
		go func() {
			defer explored.Done()
			simtest.Explore(t, wholeCluster)
		}()
	})
}

func TestEndlessExplorations(t *testing.T) {
	for range 2 {
		t.Run("", func(t *testing.T) {
			t.Parallel()
			const scenario = "cluster: {managers: 3, data: 2}\nexplore: {actors: {one: [{search: a, takes: 1m}]}}"
			simtest.Explore(t, simtest.Exploration{Scenario: scenario, Schedules: 1_000_000})
		})
	}
}

func TestExploreWithAZeroT(t *testing.T) {
	mock := new(testing.T)
	const scenario = "explore: {node: m1, actors: {one: [{search: one}]}}\nexpect: [never: one == 200]"
	simtest.Explore(mock, simtest.Exploration{Scenario: scenario, Failures: t.TempDir()})
	if !mock.Failed() {
		t.Error("want a failure")
	}
}

// waitIn runs a cluster whose plugin calls f.
func waitIn(t *testing.T, f func()) {
	simtest.Run(t, simtest.Options{Scenario: smallCluster, Plugin: func(context.Context, string) simtest.Plugin {
		f()
		return simtest.Plugin{}
	}}, nil)
}

func TestDeadlock(t *testing.T) {
	var mu sync.Mutex
	mu.Lock()
	waitIn(t, mu.Lock)
}

// compute keeps a processor busy for some real time in which the process is not stopped, also in a bubble.
func compute(d time.Duration) {
	now := func() time.Duration {
		var wall syscall.Timeval
		_ = syscall.Gettimeofday(&wall)
		return time.Duration(wall.Nano())
	}
	const slice = 20 * time.Millisecond
	for range d / slice {
		for end := now() + slice; now() < end; {
		}
	}
}

func TestSlowStep(t *testing.T) {
	slowOnce := time.Second
	interleave.Test(t, interleave.Options{Schedules: 2}, func(testing.TB) {
		compute(slowOnce)
		slowOnce = 0
		var wg sync.WaitGroup
		wg.Go(func() {})
		wg.Go(func() {})
		wg.Wait()
	})
}

// The plugin waits for a table that is computed outside the simulation.
func TestRunningHolder(t *testing.T) {
	begun := make(chan bool)
	table := sync.OnceFunc(func() {
		close(begun)
		compute(3 * time.Second)
	})
	go table()
	<-begun
	waitIn(t, table)
}

// This holder takes longer than one that only computes may.
func TestAllocatingHolder(t *testing.T) {
	var mu sync.Mutex
	mu.Lock()
	go func() {
		defer mu.Unlock()
		for range 2000 {
			garbage = make([]*int, 1<<17)
			time.Sleep(20 * time.Millisecond)
		}
	}()
	waitIn(t, sync.OnceFunc(mu.Lock))
}
