package replaycmd

import (
	"fmt"
	"slices"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/result"
)

// Caveat says in whole sentences why a result's replay command may give another verdict than the result has. It
// returns "" if it knows no such reason. The command repeats only one run, without --timeout, so it omits whatever
// else has decided the verdict.
func Caveat(r *result.Result) string {
	switch {
	case r.Incomplete && r.Verdict == check.Inconclusive:
		return "This command is not stopped at the same point, so it may get further and reach a verdict."
	case r.Live && r.Verdict != check.Passed:
		return "A live run depends on the machine's timing, so this command may give another verdict."
	case len(r.Untried) == 0:
		return ""
	}

	// A seed that draws times or nodes may miss a step by chance, so a single such run is never blamed for that.
	first := r.Untried[0]
	switch {
	case first.Drawn && r.Verdict == check.Inconclusive && isOnlyUntried(r):
		return "This command runs one seed, which passes by itself. To get this verdict, replace --seed with your --seeds."
	case !first.Drawn && r.Verdict == check.Passed:
		return fmt.Sprintf("By itself, this command is inconclusive, because it does not test %s. This pass relies on the file's other runs for that.", first.Name)
	}
	return ""
}

// isOnlyUntried reports whether all inconclusive checks of r are about steps or expectations that no run has tried.
func isOnlyUntried(r *result.Result) bool {
	return !slices.ContainsFunc(r.Checks, func(c result.Check) bool {
		isAbout := func(u result.Untried) bool { return u.Name == c.Name && u.Line == c.Line }
		return c.Verdict == check.Inconclusive && !slices.ContainsFunc(r.Untried, isAbout)
	})
}
