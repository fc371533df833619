package interleave

import (
	"runtime"
	"slices"
)

// Before simtest.Node probes a plugin's limiter, it yields many times, so that the plugin's goroutines can finish their
// work. The test's author has not asked for those steps, so they must not change the test's outcome by their number.
// They count neither towards Options.MaxSteps, nor towards firing a timer, nor towards the budget of fine schedules.

// maxPluginTurnSteps is how many such steps are free. Later ones count, so that an endless chain of new goroutines,
// which never gives the turn back to the body, is still reported as a livelock.
const maxPluginTurnSteps = 100_000

// isPluginsTurn reports whether the body is at one of those yields, and the next step is therefore free.
func (x *execution) isPluginsTurn() bool {
	if x.setups == 0 || x.bodyReturned() || x.pluginTurnSteps >= maxPluginTurnSteps {
		return false
	}
	body := x.threads[0]
	yieldsToPlugin := func(f runtime.Frame) bool { return f.Function == simtestPackage+".yieldToPlugin" }
	return body.Op == opYield && slices.ContainsFunc(x.sites.of(body.record).frames, yieldsToPlugin)
}

// runForFree is like [execution.run], but leaves the step and the choices of its selects out of the counts.
func (x *execution) runForFree(s step) {
	counted, busy, before := x.countedSteps(), x.clock.busySteps, len(x.steps)
	x.run(s)
	x.uncounted = len(x.steps) - counted
	x.clock.busySteps = busy
	x.pluginTurnSteps += len(x.steps) - before
}
