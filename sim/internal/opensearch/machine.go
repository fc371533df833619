package opensearch

import (
	"context"
	"strconv"
	"time"
)

// machine says how well the machine kept up during a run.
type machine struct {
	// stall is the longest time for which this process or the Java process did not respond, of those that can matter.
	stall time.Duration
	// wasCrowded is true if other processes took CPU time that the nodes needed. That slows each request, but hardly
	// delays a thread that has slept, so it does not show as a stall.
	wasCrowded bool
}

const pingInterval = 25 * time.Millisecond

// The machine is crowded if, for one loadInterval, its CPUs are busy for a share of fullLoad, and processes other than
// Java account for a share of foreignLoad.
const (
	loadInterval = 500 * time.Millisecond
	fullLoad     = 0.9
	foreignLoad  = 0.35
)

// A stall matters if a client's request or response passes during it, or within aftermath of its end. It always matters
// if it is as long as longStall, which can delay a fault or an expectation.
const (
	aftermath = 250 * time.Millisecond
	longStall = time.Second
)

// watchMachine pings the Java process until ctx ends, and returns what it has seen.
func (c *Cluster) watchMachine(ctx context.Context) (m machine) {
	type stall struct{ from, to time.Time }
	var stalls []stall
	c.jvm.cpuLoad(ctx) // This begins the first interval.
	measured := time.Now()
	for ctx.Err() == nil {
		due := time.Now().Add(pingInterval)
		time.Sleep(pingInterval)
		if time.Since(measured) < loadInterval {
			_, _ = c.jvm.command(ctx, "ping") // If the process has ended, [JVM.Compare] reports that.
		} else {
			all, own := c.jvm.cpuLoad(ctx)
			m.wasCrowded = m.wasCrowded || (all >= fullLoad && all-own >= foreignLoad)
			measured = time.Now()
		}
		if time.Since(due) >= notableStall {
			stalls = append(stalls, stall{due, time.Now()})
		}
	}

	for _, s := range stalls {
		length := s.to.Sub(s.from)
		if length >= longStall || c.network.HadClientTraffic(s.from.Add(-pingInterval), s.to.Add(aftermath)) {
			m.stall = max(m.stall, length)
		}
	}
	return m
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
