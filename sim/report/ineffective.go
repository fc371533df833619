package report

import (
	"fmt"
	"slices"

	"github.com/wlmsim/wlmsim/internal/safetext"
	"github.com/wlmsim/wlmsim/sim/internal/entries"
	"github.com/wlmsim/wlmsim/sim/result"
)

// ineffectiveFaults writes in how many runs a fault had no effect, and then a line for each such fault. It
// writes nothing if none of them ever took effect, since their entries say so.
func (p *printer) ineffectiveFaults(runs []*result.Result, under string) {
	faults, affected := entries.IneffectiveFaults(runs)
	if !slices.ContainsFunc(faults, func(f *entries.IneffectiveFault) bool { return !f.Always }) {
		return
	}
	total := fmt.Sprintf("in %d of %d runs%s, a fault could not start or had no effect:",
		affected, len(entries.Finished(runs)), under)
	fmt.Fprintf(p, "  %s\n", p.wrapped(total, 2))
	for _, f := range faults {
		text := f.Step
		if f.Note.Line > 0 {
			text += fmt.Sprintf(" (line %d)", f.Note.Line)
		}
		fmt.Fprintf(p, "    %s\n", p.wrapped(text+" in "+safetext.Count(f.Runs, "run"), 4))
	}
}

// runsWithIneffectiveFaults returns a suffix for the summary line, or "" if all faults of drawn files took effect.
func runsWithIneffectiveFaults(results []*result.Result) (text string) {
	runs, never := 0, 0
	for _, file := range parts(results) {
		faults, affected := entries.IneffectiveFaults(file.results)
		runs += affected
		for _, f := range faults {
			if f.Always {
				never++
			}
		}
	}
	if runs > 0 {
		text = fmt.Sprintf("; %d with a fault that had no effect", runs)
	}
	if never > 0 {
		text += fmt.Sprintf("; %s never took effect", safetext.Count(never, "fault"))
	}
	return text
}
