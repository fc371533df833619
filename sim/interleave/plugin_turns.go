package interleave

import (
	"runtime"
	"slices"
)

// At the end of a schedule, simtest.Node calls a plugin's limiter to check that no permit was lost. Before that,
// it yields many times, so that the plugin's goroutines can finish their work. The test's author has not asked for
// the resulting steps, so their number must not change the test's outcome. They are therefore "free": they count
// neither towards Options.MaxSteps, nor towards firing a timer, nor towards the budget of fine schedules.

// maxPluginTurnSteps is the most steps that are free while simtest.Node yields to a plugin. Later steps count
// towards Options.MaxSteps. A plugin could start an endless chain of new goroutines, so that the body never runs
// again, and that must still be reported as a livelock.
const maxPluginTurnSteps = 100_000

// isPluginsTurn reports whether the test body is parked in simtest's yieldToPlugin, and fewer than
// maxPluginTurnSteps steps have been free. The next step is then run with [execution.runForFree].
func (x *execution) isPluginsTurn() bool {
	if x.setups == 0 || x.bodyReturned() || x.pluginTurnSteps >= maxPluginTurnSteps {
		return false
	}
	body := x.threads[0]
	yieldsToPlugin := func(f runtime.Frame) bool { return f.Function == simtestPackage+".yieldToPlugin" }
	return body.Op == opYield && slices.ContainsFunc(x.sites.of(body.record).frames, yieldsToPlugin)
}

// runForFree is like [execution.run], but the step counts neither towards Options.MaxSteps nor towards firing a
// timer. Nor do the entries that its selects add to x.steps.
func (x *execution) runForFree(s step) {
	uncounted, busy, before := x.uncounted, x.clock.busySteps, len(x.steps)
	x.run(s)
	x.uncounted = uncounted + len(x.steps) - before
	x.clock.busySteps = busy
	x.pluginTurnSteps += len(x.steps) - before
}
