package shrink

import "slices"

// A cure is a set of parts (steps or loads) whose removal makes the whole file pass. Removing the cure must make
// the small file pass too. Otherwise the small file fails for a different reason than the original, which the
// literature calls slippage.
//
// For example, a search gets 429 because a fault delays the step that raises a limit. The fault is a cure. If the
// shrinker removes the raise, the search still gets 429, but now with or without the fault. The shrinker would then
// remove the fault as well, and lose the real cause.
type cure []part

// restartIfSlipped looks for a [cure] of the whole file that no longer cures the small file. If it finds one, it
// puts all removed parts back, and returns true. Later removals must preserve that cure, so they cannot lead to the
// same small file again.
func (r *remover) restartIfSlipped() bool {
	if r.removed == nil {
		return false
	}
	slippageRuledOut := true
	for _, c := range r.possibleCures() {
		isLost, isKnown := r.hasLost(c)
		if isLost {
			r.cures = append(r.cures, c)
			r.removed, r.small, r.failure, r.control.seed = nil, r.whole, r.trials.original, r.firstControlSeed
			return true
		}
		slippageRuledOut = slippageRuledOut && isKnown
	}
	r.slippageRuledOut = r.slippageRuledOut || slippageRuledOut
	return false
}

// possibleCures returns the sets of parts to test as a [cure]. There are three kinds of sets, each of which finds a
// slippage that the other kinds miss. Below, a helpful step is one that the expectation needs in order to pass,
// such as the step that raises a limit.
//
//   - All removed parts except one. This detects that the one part was a helpful step, even if the original
//     failure has two causes of which either is enough.
//   - A single part. This detects a cause that no longer matters, even if it takes two helpful steps together
//     to prevent the small file's new failure.
//   - All removed faults. The small file fails without them, so the whole file must fail without them too.
func (r *remover) possibleCures() (all []cure) {
	for i := range r.removed {
		all = append(all, slices.Delete(slices.Clone(r.removed), i, i+1))
	}
	faults, others := partsOf(r.whole)
	for _, i := range slices.Concat(faults, others) {
		all = append(all, cure{i})
	}
	isKept := func(i part) bool { return !slices.Contains(r.removed, i) }
	if removedFaults := slices.DeleteFunc(faults, isKept); len(removedFaults) > 1 {
		all = append(all, removedFaults)
	}
	return all
}

// hasLost reports whether the small file has lost the cure c: without c's parts, the whole file passes but the
// small file does not. Any removal changes the network's latencies, so a single seed could mislead, and the other
// seeds must confirm the result. isKnown is false if a run that could have shown the loss did not finish.
func (r *remover) hasLost(c cure) (isLost, isKnown bool) {
	whole, err := without(r.whole, c)
	if err != nil {
		return false, true
	}
	small, err := without(r.whole, slices.Concat(r.removed, c))
	if err != nil {
		return false, true
	}
	t := r.trials
	if t.outcome(small, r.failure.Seed).passed {
		return false, true
	}
	if o := t.outcome(whole, r.failure.Seed); !o.passed {
		return false, !o.unfinished
	}
	cured := t.rate(whole)
	isConfirmed := cured.failed == 0 || cured.isClearlyBelow(t.rate(small))
	inTime := t.ctx.Err() == nil
	return isConfirmed && inTime, inTime
}

// keepsCures reports whether every cure in r.cures still works after the given parts are removed. A cure works if
// the file passes with the given seed once the cure's parts are removed as well.
func (r *remover) keepsCures(removed []part, seed uint64) bool {
	for _, c := range r.cures {
		f, err := without(r.whole, slices.Concat(removed, c))
		if err != nil || !r.trials.outcome(f, seed).passed {
			return false
		}
	}
	return true
}
