package check

import (
	"fmt"

	"github.com/wlmsim/wlmsim/sim/scenario"
)

// JudgeBreaks handles the invariants that a file expects to be violated, which it lists under "breaks" for its
// profile. resultOf must return the result of each. JudgeBreaks changes their failures to expected failures, and
// returns one check for each. That check passes if the invariant was violated.
//
// What the lack of a violation proves depends on how much was run. So ifUnviolated may set the verdict and the message
// of such a check. If it leaves them alone, the check is inconclusive.
func JudgeBreaks(f *scenario.File, resultOf func(name string) *Result, ifUnviolated func(c *Result, invariant Result)) []Result {
	var checks []Result
	for i, name := range f.Breaks[f.Profile] {
		invariant := resultOf(string(name))
		c := Result{Name: "breaks " + invariant.Name, Kind: Breaks, Line: f.Line(fmt.Sprintf("breaks.%s[%d]", f.Profile, i))}
		if invariant.Verdict == Failed || invariant.Verdict == ExpectedFailure {
			invariant.Verdict, c.Verdict = ExpectedFailure, Passed
		} else {
			c.Verdict, c.Message = Inconclusive, fmt.Sprintf("%s is listed under breaks, but it is %s", name, invariant.Verdict)
			ifUnviolated(&c, *invariant)
		}
		checks = append(checks, c)
	}
	return checks
}
