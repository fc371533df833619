package recorded

import (
	"slices"
	"strings"

	"github.com/wlmsim/wlmsim/sim/scenario"
)

// A recording has a load for each kind of client: recorded, recorded2 and so on. Under a limit by user or role,
// the searches of buckets that never got a 429 are split off as spared, spared2 and so on.
const (
	Load       = "recorded"
	SparedLoad = "spared"
)

// Is reports whether f is a recording with traces.
func Is(f *scenario.File) bool {
	hasLoad := len(f.Load) > 0 && f.Load[0].Name == Load && f.Load[0].Trace != ""
	return hasLoad && len(throttledCounts(f)) > 0
}

// WasThrottled reports whether the live nodes of a recording throttled any search.
func WasThrottled(f *scenario.File) bool {
	isZero := func(e scenario.Expression) bool { return strings.HasSuffix(string(e), " == 0") }
	return !slices.ContainsFunc(throttledCounts(f), isZero)
}

// throttledCounts returns the expectations about the throttled searches of the first load. A recording that
// ended with searches in flight has them in a step.
func throttledCounts(f *scenario.File) []scenario.Expression {
	var all []scenario.Expression
	for _, e := range f.Expect {
		all = append(all, e.Always)
	}
	for i := range f.Steps {
		all = append(all, f.Steps[i].Expect...)
	}
	return slices.DeleteFunc(all, func(e scenario.Expression) bool {
		return !slices.Contains(strings.Fields(string(e)), "load."+Load+".throttled")
	})
}

// OriginOf returns the name of the load from which a spared load was split off, or "" for any other load.
func OriginOf(load string) string {
	number, isSpared := strings.CutPrefix(load, SparedLoad)
	if !isSpared {
		return ""
	}
	return Load + number
}
