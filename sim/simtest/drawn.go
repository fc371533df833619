package simtest

import (
	"strings"

	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// drawnLine returns a line with the values that a seed chooses for a file's steps, such as "steps.2.at=2.013s". It
// returns "" if the steps leave nothing to chance.
func drawnLine(f *scenario.File, seed uint64) string {
	_, drawn := f.ForSeed(seed)
	if drawn == nil {
		return ""
	}
	return "\trandom values that this seed chose: " + strings.Join(drawn, ", ") + "\n"
}

// logIneffectiveFaults logs each fault that had no effect, or could not start. It is for scenarios whose steps
// have random values, such as "at: 1s..5s". The result of such a scenario mentions these faults only in notes, and
// not in warnings, so the test would otherwise not show them.
func logIneffectiveFaults(t TB, r *result.Result) {
	t.Helper()
	for _, note := range r.Notes {
		if _, ok := scenario.NoEffectOf(note.Subject); ok {
			logf(t, "note: %s", note.Message)
		}
	}
}
