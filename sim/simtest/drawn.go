package simtest

import (
	"strings"

	"github.com/wlmsim/wlmsim/sim/internal/draws"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// drawnLine returns the line that says what a seed draws for the steps of a file, or "" if nothing.
func drawnLine(f *scenario.File, seed uint64) string {
	_, drawn := f.ForSeed(seed)
	if drawn == nil {
		return ""
	}
	return "\trandom values that this seed chose: " + strings.Join(drawn, ", ") + "\n"
}

// logIneffectiveFaults logs the faults of a drawn file that had no effect, since they get no warning.
func logIneffectiveFaults(t TB, r *result.Result) {
	t.Helper()
	for _, note := range r.Notes {
		if _, ok := draws.NoEffectOf(note.Subject); ok {
			logf(t, "note: %s", note.Message)
		}
	}
}
