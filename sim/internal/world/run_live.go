package world

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/internal/engines"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// RunLive is like [Run], but uses loopback sockets, Raft logs on disk and the wall clock. The nodes
// run in this process. The seed decides which searches are sent, but not their exact timing.
// RunLive returns an error if [PlayableLive] does, or if ctx ends.
func RunLive(ctx context.Context, f *scenario.File, o Options) (*result.Result, error) {
	if err := PlayableLive(f); err != nil {
		return nil, err
	}
	return run(f, o, liveMode(ctx))
}

// executeLive executes the run on the wall clock. Meanwhile it measures how late timers fire, so
// that a failed expectation can mention that the machine was overloaded.
func (w *world) executeLive(r *result.Result) error {
	longestStall := watchStalls()
	err := w.execute(r)
	noteStall(r, longestStall())
	r.SimulatedSeconds = 0
	return cmp.Or(w.mode.caller.Err(), err)
}

// PlayableLive returns nil if [RunLive] supports everything in a scenario file. Otherwise it
// returns a [scenario.ValidationErrors] error that lists what is unsupported.
func PlayableLive(f *scenario.File) error {
	return engines.Live.Check(f, func(k engines.Key) string {
		if k.Name != "link.loss" || k.Value.Float() == 1 {
			return ""
		}
		return fmt.Sprintf("a link step with loss: %v requires the simulated network: a live run supports only latency and partitions (a link with loss: 1)",
			k.Value)
	})
}

// skipTimedInvariant marks the invariant contexts_end as not checked. It compares exact times, so
// it would fail at random on the wall clock.
func skipTimedInvariant(checks []check.Result) {
	i := slices.IndexFunc(checks, func(c check.Result) bool { return c.Name == string(scenario.ContextsEnd) })
	checks[i] = check.Result{
		Name:    checks[i].Name,
		Verdict: check.NotChecked,
		Message: "it compares exact times, which requires the simulated clock",
	}
}

// notableStall is how late a timer must fire for an overloaded machine to be a plausible cause of a
// failure. It is a quarter of the timeout that applies when a node requests a shared permit from another node.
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
