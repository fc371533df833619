package world

import (
	"fmt"
	"time"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/result"
)

// notableStall is a quarter of a node's shortest timeout, that for a bucket's owner.
const notableStall = 50 * time.Millisecond

// watchStalls measures how late timers fire. The returned function stops it and returns the worst delay.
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

// noteStall adds to each failed expectation that a busy machine may be its cause.
func noteStall(r *result.Result, stall time.Duration) {
	for i, c := range r.Checks {
		if stall >= notableStall && c.Verdict == check.Failed && c.FromScenario() {
			r.Checks[i].Message += fmt.Sprintf(" (this machine was busy: timers fired up to %v late)", stall.Round(time.Millisecond))
		}
	}
}
