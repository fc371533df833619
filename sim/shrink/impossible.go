package shrink

import (
	"slices"
	"strings"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/result"
)

// impossibleSteps returns the action of each step that could not be carried out, such as "delay".
func impossibleSteps(r *result.Result) (actions []string) {
	for _, c := range r.Checks {
		if c.Verdict == check.Inconclusive && c.Line > 0 && c.Kind == "" {
			action, _, _ := strings.Cut(c.Name, " ") // An exploration also names the target, which a cut can change.
			actions = append(actions, action)
		}
	}
	return actions
}

// addsImpossibleStep reports whether a smaller file has an impossible step that the larger one lacks. Moving
// three holds to one node makes two of them impossible, and the replay would point to those instead of the failure.
func addsImpossibleStep(larger, smaller Failure) bool {
	known := slices.Clone(larger.impossibleSteps)
	for _, action := range smaller.impossibleSteps {
		i := slices.Index(known, action)
		if i < 0 {
			return true
		}
		known = slices.Delete(known, i, i+1)
	}
	return false
}
