package shrink

import (
	"slices"
	"strings"

	"github.com/wlmsim/wlmsim/internal/goruntime/exact"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// remover shrinks a run whose expectation failed. An expectation is easily made false by removing what it is about:
// without its load, "load.web.served >= 3" fails whatever the faults do. So each [part] is removed from two files:
// the failing file, which must still fail, and a [control], which must still pass. No value is changed, since the
// expectation was written for those values.
type remover struct {
	trials  *trials
	control *control
	whole   *scenario.File // the failing file, with its drawn values as constants and only the failed expectation

	firstControlSeed uint64 // the seed with which the control passes before any removal
	// cures has each [cure] that stopped working in an earlier attempt at shrinking. Later removals must keep these
	// cures working.
	cures []cure

	removed          []part
	small            *scenario.File // r.whole without the removed parts
	failure          Failure        // how small fails
	slippageRuledOut bool           // true if every possible [cure] was tried on small, and none stopped working
	candidates       int
}

// removeParts removes the steps and loads that a failed expectation does not need. f is the original file, and
// failed is the result of its run. removeParts stores the smaller file in s, and writes into its "about" which
// faults matter. Nothing is removed if there is no [control], or if the failure needs every part.
func removeParts(t *trials, s *Shrunk, f *scenario.File, failed *result.Result, campaign []*result.Result) {
	f = f.For(failed.Profile)
	keepOnly(f, failedCheck(failed, s.Failure))
	whole := withDrawnValues(f, failed.Seed, failed.Notes)

	control := findControl(t, f, whole, controlSeeds(t, failedCheck(failed, s.Failure), campaign))
	r := &remover{trials: t, control: control, whole: whole, small: whole, failure: s.Failure}
	if r.control != nil {
		r.firstControlSeed = r.control.seed
		r.removeAll()
	}

	s.Least = t.ctx.Err() == nil
	s.Tried += r.candidates
	if r.removed != nil {
		s.File, s.Failure, s.Whole = r.small, r.failure, false
	}

	slippageRuledOut := r.removed == nil || r.slippageRuledOut
	about := describeFaults(t, r.small, slippageRuledOut)
	if !slippageRuledOut {
		about += " " + uncheckedRemovals
	}
	if r.control != nil {
		about += " " + r.control.describe(t, r.small, r.removed)
	} else if s.Least {
		about += " " + noControl
	}

	about = strings.TrimSpace(about)
	// If nothing was removed, the user's own description still holds. Keep it, but drop the sentences that an
	// earlier shrink has added to it.
	if s.Whole {
		about = strings.TrimSpace(earlierFindings.ReplaceAllString(s.File.About, "$1")) + " " + about
	}
	s.File.About = strings.TrimSpace(about)
}

// removeAll removes parts until every remaining part is needed. It first tries removals with only the failing seed,
// which is cheap and stays close to the failure that was seen. Only when that makes no progress does it try the
// other seeds.
func (r *remover) removeAll() {
	faults, others := partsOf(r.whole)
	for progressed := true; progressed; {
		before := len(r.removed)
		r.removeByHalves(r.remaining(faults))
		r.removeByHalves(r.remaining(others))
		progressed = len(r.removed) > before || r.restartIfSlipped() ||
			r.removeWithOtherSeeds(faults) || r.removeWithOtherSeeds(others)
	}
}

func (r *remover) remaining(parts []part) []part {
	gone := withEnds(r.whole, r.removed)
	return slices.DeleteFunc(slices.Clone(parts), func(i part) bool { return gone[i] })
}

// removeByHalves removes all the parts at once, or else tries each half. The later half is tried first, since its
// steps may refer to steps of the earlier half.
func (r *remover) removeByHalves(parts []part) {
	if len(parts) == 0 || r.trials.ctx.Err() != nil {
		return
	}
	if r.remove(parts, nil) || len(parts) == 1 {
		return
	}
	r.removeByHalves(parts[len(parts)/2:])
	r.removeByHalves(parts[:len(parts)/2])
}

// removeWithOtherSeeds looks for a [part] whose removal leaves the number of failing seeds about the same. It
// removes the first such part that it can, and reports whether there was one. A fault that makes a rare failure
// common does matter, so it stays.
func (r *remover) removeWithOtherSeeds(parts []part) bool {
	with := r.trials.rate(r.small)
	faults, _ := partsOf(r.whole)
	for _, i := range slices.Backward(r.remaining(parts)) {
		if r.trials.ctx.Err() != nil {
			return false
		}
		g, err := without(r.whole, append(slices.Clip(r.removed), i))
		if err != nil {
			continue
		}
		// If every seed fails with the part, the failure is unlikely to depend on the latencies. A single run that does
		// not fail without the part then counts as showing that the part is needed, which saves nine runs. For a
		// fault it would save none, since [describeFaults] runs all seeds without each remaining fault.
		isNeeded := with.failed == trialSeeds && !slices.Contains(faults, i) && !r.trials.outcome(g, r.failure.Seed).failed
		if !isNeeded && !r.trials.rate(g).isClearlyBelow(with) && r.remove([]part{i}, r.trials.seeds()) {
			return true
		}
	}
	return false
}

// remove removes some parts if three conditions hold without them: the file still fails, each known [cure] still
// works, and the [control] still passes. The file and the control are each tried with their latest seed, and then
// with otherSeeds.
func (r *remover) remove(parts []part, otherSeeds []uint64) bool {
	removed := slices.Concat(r.removed, parts)
	g, err := without(r.whole, removed)
	if err != nil {
		return false
	}
	r.candidates++
	failure, fails := r.findFailure(g, append([]uint64{r.failure.Seed}, otherSeeds...))
	if !fails || !r.keepsCures(removed, failure.Seed) {
		return false
	}
	if !r.control.passes(r.trials, removed, append([]uint64{r.control.seed}, otherSeeds...)) {
		return false
	}
	r.removed, r.small, r.failure, r.slippageRuledOut = removed, g, failure, false
	return true
}

// findFailure runs f with each seed in turn, and returns the first failure that matches the original. Outside the
// deterministic build, a seed counts only if it fails twice.
func (r *remover) findFailure(f *scenario.File, seeds []uint64) (Failure, bool) {
	for _, seed := range seeds {
		o := r.trials.outcome(f, seed)
		if o.failed && !addsImpossibleStep(r.failure, o.failure) && (exact.Enabled || r.trials.execute(f, seed).failed) {
			return o.failure, true
		}
	}
	return Failure{}, false
}
