package explore

import (
	"math/rand/v2"
	"slices"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/result"
)

// maxWitnessSamples is the maximum number of random schedules that
// [explorer.sampleWitnesses] executes.
const maxWitnessSamples = 8 * batchSize

// sampleWitnesses runs after the systematic search. It looks for results that the scenario says
// must be possible, as with "sometimes", but that the search did not find. It executes random
// schedules with any number of preemptions. That usually finds such a result far sooner than a
// systematic search with one more preemption would.
//
// It does nothing if the user has limited the search: by a maximum number of preemptions or
// schedules, or by [Options.Until].
func (ex *explorer) sampleWitnesses() error {
	o := &ex.options
	if !ex.beyondBound[atSteps] || o.Preemptions != nil || ex.file.Explore.Preemptions != nil || o.Schedules > 0 || o.Until != nil {
		return nil
	}
	within := ex.schedules
	// The report counts the random schedules separately from those of the systematic search.
	// ex.add counts them in ex.schedules, so that count is restored afterwards.
	defer func() { ex.schedules = within }()
	for ex.sampled < maxWitnessSamples && o.Context.Err() == nil && ex.lacksWitness() {
		choosers := make([]chooser, batchSize)
		// Half of the samplers choose among the ready threads afresh each time. The other half
		// use random priorities, which can delay one thread for long. The two methods find
		// different races.
		for i := range choosers {
			choosers[i] = &sampler{random: rand.New(rand.NewPCG(ex.file.Seed, uint64(ex.sampled+i))), uniform: i%2 == 0}
		}
		ex.sampled += batchSize
		for _, x := range ex.execute(choosers, false) {
			if ex.repeatsFindings(&x) {
				continue
			}
			if proceed, err := ex.add(x); !proceed {
				return err
			}
		}
	}
	return o.Context.Err()
}

// lacksWitness reports whether one of the file's expectations is still inconclusive. That is
// the case while an outcome that the file requires has not occurred in any schedule.
func (ex *explorer) lacksWitness() bool {
	return slices.ContainsFunc(ex.result().Checks, func(c result.Check) bool { return c.Verdict == check.Inconclusive && c.FromScenario() })
}

// repeatsFindings reports whether an execution ended normally, with an outcome and failures
// that are all known already.
func (ex *explorer) repeatsFindings(x *executionResult) bool {
	for _, c := range x.failed {
		if known := ex.failures[c.Name]; known == nil || check.Worse(c.Verdict, known.Verdict) {
			return false
		}
	}
	return x.err == nil && x.stuckThread == "" && x.inconclusiveReason == "" && ex.outcomes[ex.keyOf(x.values)] != nil
}
