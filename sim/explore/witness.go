package explore

import (
	"math/rand/v2"
	"slices"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/result"
)

// maxWitnessSamples bounds the random schedules of [findings.sampleWitnesses].
const maxWitnessSamples = 8 * batch

// sampleWitnesses looks beyond the default preemption bound for a required outcome that did
// not occur within it. One schedule proves that an outcome is possible, and sampling finds
// it far sooner than the next bounds would. A bound that the user chose is respected.
func (t *findings) sampleWitnesses() error {
	o := &t.options
	if !t.beyond[atSteps] || o.Preemptions != nil || t.file.Explore.Preemptions != nil || o.Schedules > 0 || o.Until != nil {
		return nil
	}
	within := t.schedules
	defer func() { t.schedules = within }() // the result counts the schedules within the bound
	for t.sampled < maxWitnessSamples && o.Context.Err() == nil && t.lacksWitness() {
		choosers := make([]chooser, batch)
		for i := range choosers {
			s := &sampler{draw: rand.New(rand.NewPCG(t.file.Seed, uint64(t.sampled+i)))}
			choosers[i] = s
			if i%2 == 0 {
				choosers[i] = randomWalk{s}
			}
		}
		t.sampled += batch
		for _, x := range t.execute(choosers, false) {
			if t.repeatsFindings(&x) {
				continue
			}
			if goOn, err := t.add(x); !goOn {
				return err
			}
		}
	}
	return o.Context.Err()
}

// randomWalk chooses evenly among the ready threads, which keeps them close together.
// A [sampler] tends to leave one far behind.
type randomWalk struct{ *sampler }

// choose implements [chooser].
func (w randomWalk) choose(step int, ready uint64, last int) (move, error) {
	clear(w.priority[:])
	return w.sampler.choose(step, ready, last)
}

// lacksWitness reports whether an expectation of the file is still inconclusive.
func (t *findings) lacksWitness() bool {
	return slices.ContainsFunc(t.result().Checks, func(c result.Check) bool { return c.Verdict == check.Inconclusive && c.FromScenario() })
}

// repeatsFindings reports whether an execution shows nothing new.
func (t *findings) repeatsFindings(x *executed) bool {
	for _, c := range x.failed {
		if known := t.failures[c.Name]; known == nil || check.Worse(c.Verdict, known.Verdict) {
			return false
		}
	}
	return x.err == nil && x.stuck == "" && x.problem == "" && t.outcomes[t.keyOf(x.values)] != nil
}
