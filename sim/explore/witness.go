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

// sampleWitnesses looks for an outcome that the file requires, as a "sometimes" expectation
// does, but that did not occur within the default preemption bound. It executes random
// schedules with any number of preemptions.
//
// One schedule is enough to prove that an outcome is possible, and sampling usually finds it
// far sooner than a complete search with the next higher bound would. Nothing is sampled if
// the file sets a preemption bound, or if the options set Preemptions, Schedules or Until.
func (ex *explorer) sampleWitnesses() error {
	o := &ex.options
	if !ex.beyondBound[atSteps] || o.Preemptions != nil || ex.file.Explore.Preemptions != nil || o.Schedules > 0 || o.Until != nil {
		return nil
	}
	within := ex.schedules
	// The report's count of schedules covers only those within the bound, so the sampled
	// ones are taken out again.
	defer func() { ex.schedules = within }()
	for ex.sampled < maxWitnessSamples && o.Context.Err() == nil && ex.lacksWitness() {
		choosers := make([]chooser, batchSize)
		// Half of the samplers pick among the ready threads uniformly, and half by lasting
		// random priorities, because the two methods find different outcomes.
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
