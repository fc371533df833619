package world

import (
	"fmt"
	"time"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/result"
)

// notableStall is how late a timer must fire for an overloaded machine to be a plausible cause of a
// failure. It is a quarter of the shortest timeout in a node, which applies when the node requests
// a shared permit from another node.
const notableStall = 50 * time.Millisecond

// watchStalls starts to measure how late timers fire. The returned function stops the measurement
// and returns the longest delay.
func watchStalls() (stop func() time.Duration) {
	const interval = notableStall / 2
	worst := make(chan time.Duration)
	go func() {
		var longest time.Duration
		for {
			began := time.Now()
			select {
			case <-time.After(interval):
				longest = max(longest, time.Since(began)-interval)
			case worst <- longest:
				return
			}
		}
	}()
	return func() time.Duration { return <-worst }
}

// noteStall adds a hint to each failed expectation if timers fired notably late, since the busy
// machine may have caused the failure.
func noteStall(r *result.Result, stall time.Duration) {
	for i, c := range r.Checks {
		if stall >= notableStall && c.Verdict == check.Failed && c.FromScenario() {
			r.Checks[i].Message += fmt.Sprintf(" (this machine was busy: timers fired up to %v late)",
				stall.Round(time.Millisecond))
		}
	}
}
