package shrink

import (
	"slices"

	"github.com/wlmsim/wlmsim/sim/internal/draws"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// asPlayed returns the file with the constants that a run drew. A smaller file is also tried with other
// seeds, which must draw nothing.
//
// Only in a file that draws does a step follow a fault that could not start. So a step that waits for a
// fault without effect gets that fault's planned end in its own start time.
func asPlayed(f *scenario.File, run *result.Result) *scenario.File {
	plain, drawn := f.ForSeed(run.Seed)
	if drawn == nil {
		return f
	}
	for _, i := range plain.Order() {
		fault := &plain.Steps[i]
		subject := draws.NoEffectSubject(draws.StepPath(fault.ID(), i))
		hadNoEffect := slices.ContainsFunc(run.Notes, func(note result.Warning) bool { return note.Subject == subject })
		if !hadNoEffect || fault.ID() == "" || fault.Lasting() == nil || fault.Lasting().For == 0 {
			continue
		}
		lastStart := fault.At + fault.Every*scenario.Duration(max(0, fault.Times-1))
		for j := range plain.Steps {
			if s := &plain.Steps[j]; s.After == fault.ID() {
				s.After = fault.After
				s.At += lastStart + fault.Lasting().For
			}
		}
	}
	return plain
}
