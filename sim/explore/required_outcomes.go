package explore

import (
	"slices"
	"strconv"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/result"
)

// maxRequiredSamples is the maximum number of random schedules that
// [explorer.sampleRequiredOutcomes] executes.
const maxRequiredSamples = 8 * batchSize

// sampleRequiredOutcomes looks for outcomes that the scenario requires, but that the systematic
// exploration did not find within its limit on preemptions. The method executes random
// schedules with any number of preemptions. That is usually much faster than raising the limit.
//
// It does nothing if the user has set a limit on preemptions or schedules, because the random
// schedules could exceed that limit. It also does nothing if [Options.Until] is set.
func (ex *explorer) sampleRequiredOutcomes() error {
	o := &ex.options
	boundedByUser := o.Preemptions != nil || ex.file.Explore.Preemptions != nil || o.Schedules > 0 || o.Until != nil
	if !ex.beyondBound[atSteps] || boundedByUser {
		return nil
	}

	within := ex.schedules
	// ex.add increments ex.schedules for the random schedules below. The report counts random
	// schedules separately (ex.sampled), so restore ex.schedules on return.
	defer func() { ex.schedules = within }()
	for ex.sampled < maxRequiredSamples && o.Context.Err() == nil && ex.lacksRequiredOutcome() {
		choosers := make([]chooser, batchSize)
		// Half of the samplers choose among the ready threads afresh each time. The other half
		// use random priorities, which can delay one thread for long. The two methods find
		// different races.
		for i := range choosers {
			s := ex.newSampler(ex.sampled + i)
			s.uniform = i%2 == 0
			choosers[i] = s
		}

		proceed, err := ex.executeBatch(choosers, false, func(_ int, x executionResult) (bool, error) {
			ex.sampled++
			if ex.repeatsFindings(&x) {
				return true, nil
			}
			return ex.add(x)
		})
		if !proceed {
			return err
		}
	}
	return o.Context.Err()
}

// lacksRequiredOutcome reports whether one of the file's expectations is still inconclusive. That is
// the case while an outcome that the file requires has not occurred in any schedule.
func (ex *explorer) lacksRequiredOutcome() bool {
	return slices.ContainsFunc(ex.result().Checks, func(c result.Check) bool {
		return c.Verdict == check.Inconclusive && c.FromScenario()
	})
}

// missingOutcomes returns the quoted names of the checks whose required outcome has not occurred. Unlike
// [explorer.lacksRequiredOutcome], it leaves out a "never" or "expect" that cannot be evaluated.
func missingOutcomes(r *result.Result) (names []string) {
	for _, c := range r.Checks {
		requiresOutcome := c.Kind == check.Sometimes || c.Kind == check.Fails || c.Kind == check.Breaks
		if requiresOutcome && c.Verdict == check.Inconclusive {
			names = append(names, strconv.Quote(c.Name))
		}
	}
	return names
}

// repeatsFindings reports whether an execution found nothing new. That is so if the execution
// ended normally, its outcome has been seen before, and no check has a worse verdict than in
// earlier executions.
func (ex *explorer) repeatsFindings(x *executionResult) bool {
	for _, c := range x.failed {
		if known := ex.failures[c.Name]; known == nil || check.Worse(c.Verdict, known.Verdict) {
			return false
		}
	}
	return x.err == nil && x.stuckThread == "" && x.inconclusiveReason == "" && ex.outcomes[ex.keyOf(x.values)] != nil
}
