package triage

import (
	"cmp"
	"slices"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// Finished returns the runs that played all their steps.
func Finished(runs []*result.Result) []*result.Result {
	return slices.DeleteFunc(slices.Clone(runs), func(r *result.Result) bool { return !reachedEnd(r) })
}

// reachedEnd reports whether a run played all its steps. That is not so if the run is incomplete, or if its worker
// process died, which leaves a result without any measurements. Testing only for simulated time would not do,
// because a run on OpenSearch has no simulated time either.
func reachedEnd(r *result.Result) bool {
	hasMeasurements := r.SimulatedSeconds > 0 || r.Live || len(r.StepRows)+len(r.Loads) > 0
	return hasMeasurements && !r.Incomplete
}

// IneffectiveFault is a fault that could not start, or had no effect, in some finished runs of a file whose seed
// draws times or nodes.
type IneffectiveFault struct {
	Step string         // the fault's step, as a path for --set
	Note result.Warning // why the fault had no effect, from the first run in which it had none
	Seed uint64         // the seed of that run
	Runs int
	// Varies is true if another run gives a different reason than Note.
	Varies bool
	// Always is true if the fault took effect in none of the finished runs.
	Always bool
}

// IneffectiveFaults returns each [IneffectiveFault] of the runs, in the order of the file, and the number of runs
// that have any.
func IneffectiveFaults(runs []*result.Result) (faults []*IneffectiveFault, affected int) {
	finished := Finished(runs)
	byStep := map[string]*IneffectiveFault{}
	for _, r := range finished {
		hasOne := false
		for _, note := range r.Notes {
			step, ok := scenario.NoEffectOf(note.Subject)
			if !ok {
				continue
			}
			f := byStep[step]
			if f == nil {
				f = &IneffectiveFault{Step: step, Note: note, Seed: r.Seed}
				byStep[step] = f
				faults = append(faults, f)
			}
			f.Runs++
			f.Varies = f.Varies || note.Message != f.Note.Message
			f.Always = f.Runs == len(finished)
			hasOne = true
		}
		if hasOne {
			affected++
		}
	}
	slices.SortStableFunc(faults, func(a, b *IneffectiveFault) int { return cmp.Compare(a.Note.Line, b.Note.Line) })
	return faults, affected
}

// untriedEntries returns an entry for each fault that took effect in none of a variant's runs, and for each
// expectation that none of them has checked. It leaves out those that have made the runs inconclusive, and so are
// among the other entries.
func untriedEntries(runs []*result.Result, others []*Entry) []*Entry {
	return slices.DeleteFunc(slices.Concat(neverEffective(runs), neverChecked(runs)), func(e *Entry) bool {
		return slices.ContainsFunc(others, func(other *Entry) bool { return idOf(&other.Check) == idOf(&e.Check) })
	})
}

// neverEffective returns an entry for each fault that took effect in no run.
func neverEffective(runs []*result.Result) (all []*Entry) {
	faults, _ := IneffectiveFaults(runs)
	for _, f := range faults {
		if !f.Always {
			continue
		}
		c := check.Result{Name: f.Step, Verdict: check.NotChecked, Line: f.Note.Line, Message: scenario.NeverEffective(f.Note.Message)}
		all = append(all, &Entry{Check: result.Check{Result: c}, Runs: Finished(runs)})
	}
	return all
}

// neverChecked returns an entry for each expectation that neither held nor failed in any run. At least one finished
// run must have reported it as not checked.
func neverChecked(runs []*result.Result) (all []*Entry) {
	byCheck, decided := map[checkID]*Entry{}, map[checkID]bool{}
	for _, r := range runs {
		for _, c := range r.Checks {
			id := idOf(&c)
			decided[id] = decided[id] || isDecided(&c)
			if c.Verdict != check.NotChecked || !c.FromScenario() || !reachedEnd(r) {
				continue
			}
			if byCheck[id] == nil {
				c.Message = scenario.NeverChecked(c.Name, c.Message)
				byCheck[id] = &Entry{Check: c}
				all = append(all, byCheck[id])
			}
			byCheck[id].add(r)
		}
	}
	return slices.DeleteFunc(all, func(e *Entry) bool { return decided[idOf(&e.Check)] })
}

// checkID identifies a check in all runs of a file, whatever its verdict.
type checkID struct {
	line int
	name string
}

func idOf(c *result.Check) checkID { return checkID{c.Line, c.Name} }

// isDecided reports whether a check has either held or failed. An invariant that had nothing to check counts as
// having held.
func isDecided(c *result.Check) bool {
	return c.Idle || (c.Verdict != check.NotChecked && c.Verdict != check.Inconclusive)
}
