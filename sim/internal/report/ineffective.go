package report

import (
	"fmt"

	"github.com/wlmsim/wlmsim/internal/english"
	"github.com/wlmsim/wlmsim/sim/internal/report/triage"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// ineffectiveFaults returns a line for each fault that had no effect with some seeds, but did with others. A fault
// that took effect with no seed is left out, because it is reported as a [triage.Entry].
func (p *part) ineffectiveFaults() (lines []string) {
	for runs, under := range p.withSeveralSeeds {
		faults, _ := triage.IneffectiveFaults(runs)
		for _, f := range faults {
			if f.Always {
				continue
			}
			where := fmt.Sprintf("in %d of %d runs%s", f.Runs, len(triage.Finished(runs)), under)
			if f.Varies {
				where += fmt.Sprintf(", first with seed %d", f.Seed)
			}
			lines = append(lines, fmt.Sprintf("%s (%s)", noteLine(runs[0].File, f.Note), where))
		}
	}
	return lines
}

// withoutSummedNotes returns the results, but if a file ran with several seeds, it drops their notes about faults
// that had no effect. [printer.seedSummary] reports those faults once for all seeds.
func withoutSummedNotes(results []*result.Result) (rest []*result.Result) {
	isOfIneffectiveFault := func(note result.Warning) bool {
		_, ok := scenario.NoEffectOf(note.Subject)
		return ok
	}
	for _, runs := range triage.ByVariant(results) {
		if triage.HasSeveralSeeds(runs) {
			runs = withoutNotes(runs, isOfIneffectiveFault)
		}
		rest = append(rest, runs...)
	}
	return rest
}

// runsWithIneffectiveFaults returns a suffix for the summary line, such as "; 3 with a fault that had no effect".
// It returns "" if there is no such run; see [triage.IneffectiveFault].
func runsWithIneffectiveFaults(results []*result.Result) (text string) {
	runs, never := 0, 0
	for _, file := range parts(results) {
		faults, affected := triage.IneffectiveFaults(file.results)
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
		text += fmt.Sprintf("; %s never took effect", english.Count(never, "fault"))
	}
	return text
}
