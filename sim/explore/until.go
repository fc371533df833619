package explore

import "github.com/wlmsim/wlmsim/sim/internal/progresstext"

// callUntil reports whether the caller ends the exploration after the latest schedule, through
// [Options.Until] or the [progresstext.Until] of its context. isNew says whether that schedule has found a new
// outcome or failure.
func (ex *explorer) callUntil(isNew bool) (stop bool) {
	if isNew && ex.options.Until != nil && ex.options.Until(ex.result()) {
		return true
	}

	until := progresstext.UntilOf(ex.options.Context)
	if until == nil || !until(ex.schedules, ex.resultIfStopped) {
		return false
	}
	ex.inconclusiveReason = stoppedEarly
	return true
}
