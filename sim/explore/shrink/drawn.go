package shrink

import (
	"slices"

	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// withDrawnValues returns f with each range or choice replaced by the value that a run drew, given its seed and
// notes: "at: 1s..5s" may become "at: 3s". Candidates are also run with other seeds, which must not change these
// values.
//
// The replacement has a side effect. If a fault could not start, a step that waits for that fault still runs in a
// file with ranges or choices, but not in a file without them. So if a fault had no effect, the steps that wait for
// it are rewritten to start at its planned end (see [bypass]).
func withDrawnValues(f *scenario.File, seed uint64, notes []result.Warning) *scenario.File {
	plain, drawn := f.ForSeed(seed)
	if drawn == nil {
		return f
	}
	for _, i := range plain.Order() {
		fault := &plain.Steps[i]
		subject := scenario.NoEffectSubject(scenario.StepPath(fault.ID(), i))
		hadNoEffect := slices.ContainsFunc(notes, func(note result.Warning) bool { return note.Subject == subject })
		if hadNoEffect {
			bypass(plain, fault)
		}
	}
	return plain
}

// bypass rewrites the steps that wait for a fault (with "after"), so that they no longer refer to it. Each step's
// "at" then includes the time until the fault's planned end (see [plannedEnd]). If the fault has no planned end,
// bypass changes nothing.
func bypass(f *scenario.File, fault *scenario.Step) {
	if fault.ID() == "" || fault.Lasting() == nil {
		return
	}
	after, at, hasEnd := plannedEnd(f, fault)
	for j := range f.Steps {
		if s := &f.Steps[j]; hasEnd && s.After == fault.ID() {
			s.After = after
			s.At += at
		}
	}
}

// plannedEnd returns the time at which a fault is due to end, because of its "for" or an end step. The time has the
// same form as a step's start: at counts from the step named after, or from time 0 if after is "". hasEnd is false
// if nothing ends the fault.
func plannedEnd(f *scenario.File, fault *scenario.Step) (after string, at scenario.Duration, hasEnd bool) {
	lastStart := fault.At + fault.Every*scenario.Duration(max(0, fault.Times-1))
	after, at, hasEnd = fault.After, lastStart+fault.Lasting().For, fault.Lasting().For > 0
	if fault.Times > 0 {
		// Ignore end steps for a repeated fault, because an end step does not cancel the later repetitions.
		return after, at, hasEnd
	}
	for _, s := range f.Steps {
		endsFault := s.End != nil && s.End.Of == fault.ID() && s.After != fault.ID()
		isFirst := !hasEnd || s.After == after && s.At < at
		if endsFault && isFirst {
			after, at, hasEnd = s.After, s.At, true
		}
	}
	return after, at, hasEnd
}
