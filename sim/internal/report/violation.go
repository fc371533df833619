package report

import (
	"fmt"
	"slices"

	"github.com/wlmsim/wlmsim/internal/english"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/result"
)

// Violates is how all views mark an outcome in which the expectation of a step has failed.
const Violates = "violates an expectation"

// ViolationOf returns the mark of an outcome in which the expectation of a step has failed, or "" for any other
// outcome. If only some of the outcome's schedules violate the expectation, the mark says how many.
func ViolationOf(o *result.Outcome) string {
	switch o.Violating {
	case 0:
		return ""
	case o.Schedules:
		return Violates
	}
	return fmt.Sprintf("%s in %s of %s schedules", Violates, english.Thousands(o.Violating), english.Thousands(o.Schedules))
}

// LacksViolations reports whether the expectation of a step has failed in an exploration that does not say in which
// outcomes. Such a result is from an earlier release.
func LacksViolations(r *result.Result) bool {
	if r.Exploration == nil || slices.ContainsFunc(r.Exploration.Outcomes, func(o result.Outcome) bool { return o.Violating > 0 }) {
		return false
	}
	// If one of the file's own expectations fails, its schedule is that of a forbidden outcome.
	return slices.ContainsFunc(r.Checks, func(c result.Check) bool {
		forbids := func(o result.Outcome) bool { return o.Forbidden && o.Schedule == c.Schedule }
		hasFailed := c.Verdict == check.Failed && c.EffectiveKind() == check.Expect && c.Schedule != ""
		return hasFailed && !slices.ContainsFunc(r.Exploration.Outcomes, forbids)
	})
}
