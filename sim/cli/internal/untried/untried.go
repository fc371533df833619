package untried

import (
	"slices"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/result"
)

// Judge returns the results with their verdicts among these runs, in the same order. A run that has passed its own
// checks is inconclusive if it has a step or an expectation that no run of its file has tried. Judge modifies no
// result. It returns a copy of each one that [MayChange].
//
// awaitsRuns reports whether the command that made a result has further runs of its file, which are not among the
// results. One of those may still try what the result has not, so the result keeps its pass.
func Judge(results []*result.Result, awaitsRuns func(*result.Result) bool) []*result.Result {
	files := filesOf(results)
	judged := slices.Clone(results)
	for i, r := range results {
		if !MayChange(r) {
			continue
		}
		f := files[keyOf(r)]
		isComplete := !f.hasStoppedRun && !awaitsRuns(r)

		checks := ownChecks(r)
		for _, u := range r.Untried {
			// If the seed draws the file's times or nodes, one seed shows nothing, since faults may collide by chance.
			hadItsChance := isComplete && (f.hasSeveralSeeds || !u.Drawn)
			// A stored check is a fact too: it shows that the file has had that chance, among runs that may be
			// absent now.
			if (hadItsChance || isWithheldFor(r, u)) && !f.hasTried(subjectOf(r, u)) {
				checks = append(checks, result.Check{Result: u.Check()})
			}
		}
		judged[i] = withChecks(r, checks)
	}
	return judged
}

// Complete is the argument of [Judge] for the results of a command that has made all its runs.
func Complete(*result.Result) bool { return false }

// MayChange reports whether the verdict of a result depends on other runs.
func MayChange(r *result.Result) bool { return len(r.Untried) > 0 && OwnVerdict(r) == check.Passed }

// OwnVerdict returns the verdict of a run's own checks, which no other run can change.
func OwnVerdict(r *result.Result) check.Verdict {
	if !slices.ContainsFunc(r.Untried, func(u result.Untried) bool { return isWithheldFor(r, u) }) {
		return r.Verdict
	}
	return withChecks(r, ownChecks(r)).Verdict
}

// ownChecks returns a new slice with the checks that the run itself has made.
func ownChecks(r *result.Result) []result.Check {
	return slices.DeleteFunc(slices.Clone(r.Checks), func(c result.Check) bool {
		return slices.ContainsFunc(r.Untried, func(u result.Untried) bool { return isCheckOf(c, u) })
	})
}

// isWithheldFor reports whether r has been judged before, among runs of which none had tried u.
func isWithheldFor(r *result.Result, u result.Untried) bool {
	return slices.ContainsFunc(r.Checks, func(c result.Check) bool { return isCheckOf(c, u) })
}

// isCheckOf reports whether c is the check that [Judge] adds for u. It ignores the fields that reading a stored result
// fills in.
func isCheckOf(c result.Check, u result.Untried) bool {
	return c.Verdict == check.Inconclusive && c.Name == u.Name && c.Line == u.Line && c.Message == u.Message
}

// withChecks returns a copy of r that has the given checks, and the verdict and summary that follow from them.
func withChecks(r *result.Result, checks []result.Check) *result.Result {
	c := *r
	if r.Exploration != nil {
		c.Exploration = new(*r.Exploration)
	}
	c.Checks, c.Verdict = nil, check.Passed
	c.Add(checks...)
	return &c
}
