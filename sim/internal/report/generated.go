package report

import (
	"bufio"
	"cmp"
	"fmt"
	"io"
	"slices"

	"github.com/wlmsim/wlmsim/internal/english"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/result"
)

// maxGeneratedExpectations is how many unmet expectations of a generated test are shown. One bug can fail dozens,
// and the earliest failures are closest to the cause.
const maxGeneratedExpectations = 3

// isGeneratedFailure reports whether a result did not pass and comes from a test that wlmsim fuzz has generated.
// That includes a run of a generated cluster scenario that was saved as a file.
func isGeneratedFailure(r *result.Result) bool {
	return r.Verdict != check.Passed && (r.Generated || isGenerated(r))
}

// writeGeneratedFailure writes only the failure of a generated test, the steps around it and the command that
// repeats it. Nobody has chosen the test's loads and faults, so their tables, notes and known bugs would only
// bury the failure.
func writeGeneratedFailure(w io.Writer, r *result.Result, o Options) error {
	b := bufio.NewWriter(w)
	p := &printer{Writer: b, Options: o}
	p.headline(r)
	checks, omitted := decisiveChecks(r)
	p.checks(r, checks)
	if omitted > 0 {
		fmt.Fprintf(p, "  ... %s; --verbose shows all\n", english.Count(omitted, "other check"))
	}
	p.undecided(r)
	p.stepRows(r, "; --verbose shows all")
	p.stepTables(r)
	p.repeat(r)
	return b.Flush()
}

// decisiveChecks selects among the checks that have the same verdict as the whole result. It returns all such
// invariants, and then the earliest maxGeneratedExpectations such expectations. omitted counts the other checks
// that failed or were inconclusive.
func decisiveChecks(r *result.Result) (shown []result.Check, omitted int) {
	var expectations []result.Check
	for _, c := range r.Checks {
		switch {
		case check.Worst(c.Verdict) == check.Passed:
		case c.Verdict != r.Verdict:
			omitted++
		case c.FromScenario():
			expectations = append(expectations, c)
		default:
			shown = append(shown, c)
		}
	}
	slices.SortStableFunc(expectations, func(a, b result.Check) int { return cmp.Compare(a.At.Elapsed, b.At.Elapsed) })
	kept := min(len(expectations), maxGeneratedExpectations)
	return append(shown, expectations[:kept]...), omitted + len(expectations) - kept
}
