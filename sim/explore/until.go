package explore

import "github.com/wlmsim/wlmsim/sim/result"

// StopFunc stops an exploration by returning true. It is called after each schedule, with the number of schedules so
// far, from the goroutine that started the exploration. The order of the calls depends on neither the number of
// workers nor their speed. soFar builds the result that the exploration would have if it stopped now, which takes
// time in proportion to the number of outcomes.
//
// Unlike [Options.Until], it changes nothing about an exploration that it does not stop.
type StopFunc func(schedules int, soFar func() *result.Result) bool

// callUntil reports whether the caller ends the exploration after the latest schedule, through
// [Options.Until] or [Options.Stop]. isNew says whether that schedule has found a new outcome or failure.
func (ex *explorer) callUntil(isNew bool) (stop bool) {
	if isNew && ex.options.Until != nil && ex.options.Until(ex.result()) {
		return true
	}

	if ex.options.Stop == nil || !ex.options.Stop(ex.schedules, ex.resultIfStopped) {
		return false
	}
	ex.inconclusiveReason = stoppedEarly
	return true
}
