package report

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/wlmsim/wlmsim/internal/safetext"
	"github.com/wlmsim/wlmsim/sim/internal/draws"
	"github.com/wlmsim/wlmsim/sim/result"
)

// ineffective counts the faults of a drawn file that could not start or had no effect.
type ineffective struct {
	finished int // runs that got far enough to tell
	runs     int // those with at least one such fault
	faults   []*ineffectiveFault
}

type ineffectiveFault struct {
	step string // path for --set
	line int
	runs int
}

// countIneffective counts over runs of one file. The faults are sorted by line.
func countIneffective(runs []*result.Result) (count ineffective) {
	byStep := map[string]*ineffectiveFault{}
	for _, r := range runs {
		if !reachedEnd(r) {
			continue
		}
		count.finished++
		hasOne := false
		for _, note := range r.Notes {
			step, ok := draws.NoEffectOf(note.Subject)
			if !ok {
				continue
			}
			if byStep[step] == nil {
				byStep[step] = &ineffectiveFault{step: step, line: note.Line}
				count.faults = append(count.faults, byStep[step])
			}
			byStep[step].runs++
			hasOne = true
		}
		if hasOne {
			count.runs++
		}
	}
	slices.SortStableFunc(count.faults, func(a, b *ineffectiveFault) int { return cmp.Compare(a.line, b.line) })
	return count
}

// reachedEnd reports whether a run played all its steps. The result of a worker that died has nothing
// that a run measures, and that of a run on OpenSearch has no simulated time.
func reachedEnd(r *result.Result) bool {
	hasMeasurements := r.SimulatedSeconds > 0 || r.Live || len(r.StepRows)+len(r.Loads) > 0
	return hasMeasurements && !r.Incomplete
}

// ineffectiveFaults writes in how many runs a fault had no effect, and then a line for each such fault.
func (p *printer) ineffectiveFaults(runs []*result.Result) {
	count := countIneffective(runs)
	if count.runs == 0 {
		return
	}
	total := fmt.Sprintf("in %d of %d runs, a fault could not start or had no effect:", count.runs, count.finished)
	fmt.Fprintf(p, "  %s\n", p.wrapped(total, 2))
	for _, f := range count.faults {
		text := f.step
		if f.line > 0 {
			text += fmt.Sprintf(" (line %d)", f.line)
		}
		if f.runs == count.finished {
			text += " never took effect"
		} else {
			text += " in " + safetext.Count(f.runs, "run")
		}
		fmt.Fprintf(p, "    %s\n", p.wrapped(text, 4))
	}
}

// runsWithIneffectiveFaults returns a suffix for the summary line, or "" if all faults of drawn files took effect.
func runsWithIneffectiveFaults(results []*result.Result) (text string) {
	runs, never := 0, 0
	for _, file := range parts(results) {
		count := countIneffective(file.results)
		runs += count.runs
		for _, f := range count.faults {
			if f.runs == count.finished {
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
