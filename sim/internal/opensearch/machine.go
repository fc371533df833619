package opensearch

import (
	"context"
	"strconv"
	"time"

	"github.com/wlmsim/wlmsim/sim/internal/world"
)

// machine says how well the machine kept up during a run.
type machine struct {
	stall time.Duration // the longest time for which this process or the Java process did not respond
	// wasCrowded is true if other processes took CPU time that the nodes needed. That slows each request, but hardly
	// delays a thread that has slept, so it does not show as a stall.
	wasCrowded bool
}

// The machine is crowded if, for one loadInterval, its CPUs are busy for a share of fullLoad, and processes other than
// Java account for a share of foreignLoad.
const (
	loadInterval = 500 * time.Millisecond
	fullLoad     = 0.9
	foreignLoad  = 0.35
)

// watchMachine starts to watch the machine. The returned function stops that, and returns what it has seen.
func (j *JVM) watchMachine(ctx context.Context) (stop func() machine) {
	var m machine
	j.cpuLoad(ctx) // This begins the first interval.
	measured := time.Now()
	longestStall := world.WatchStalls(func() {
		if time.Since(measured) < loadInterval {
			_, _ = j.command(ctx, "ping") // If the process has ended, stopping the cluster reports that.
			return
		}
		all, own := j.cpuLoad(ctx)
		m.wasCrowded = m.wasCrowded || (all >= fullLoad && all-own >= foreignLoad)
		measured = time.Now()
	})
	return func() machine {
		m.stall = longestStall()
		return m
	}
}

// cpuLoad returns the share of the machine's CPU time that all processes have used since the last call, and the share
// of the Java process. Both are 0 or less if they are unknown.
func (j *JVM) cpuLoad(ctx context.Context) (all, own float64) {
	if reply, err := j.command(ctx, "load"); err == nil {
		all, _ = strconv.ParseFloat(reply[0], 64) // Java has formatted these numbers.
		own, _ = strconv.ParseFloat(reply[1], 64)
	}
	return all, own
}
