package interleave

import (
	"testing"

	"github.com/wlmsim/wlmsim/internal/goruntime/gotest"
)

// HasHooks reports whether the test was built with the overlay.
func HasHooks() bool { return hooks != nil }

// DetectsRaces reports whether it was built with -race.
const DetectsRaces = detectsRaces

// ReportsAtomics reports whether function-style atomics are preemption points.
var ReportsAtomics = reportsAtomics

// Explored reports whether the patterns of Options.Packages select a package.
var Explored = explored

// ShortName names a function in reports.
var ShortName = shortName

// CauseOfHang explains the stack of a goroutine that hangs.
var CauseOfHang = causeOfHang

// ReservedTime returns the part of a timeout that is left to the fine schedules.
var ReservedTime = fineTimeBudget

// ExploreWithFreeYields replaces maxFreeYields, which takes millions of calls to reach. It returns the
// kind of the failure, if there is one, and the warnings.
func ExploreWithFreeYields(t testing.TB, o Options, yields int, body func(testing.TB)) (kind string, warnings []string) {
	e := newExplorer(t, o, body)
	e.freeYields = yields
	r := e.explore(nil)
	if r.failure == nil {
		return "", r.warnings
	}
	return r.failure.kind, r.warnings
}

// UseUpTimeout has the effect of a body that takes all of Options.Timeout. Call it from a body.
func UseUpTimeout() {
	callController(func(x *execution) { x.began = x.began.Add(-x.Timeout) })
}

// UseUpProgressInterval has the effect of a body that takes until the next progress line. Call it from a body.
func UseUpProgressInterval() {
	callController(func(x *execution) { x.progressLog = gotest.NewProgress(x.began.Add(-gotest.ProgressInterval)) })
}

// FunctionStyleAtomics lists the uses in a source file.
func FunctionStyleAtomics(name, source string) (texts []string) {
	for _, use := range functionStyleAtomics(name, []byte(source)) {
		texts = append(texts, use.text)
	}
	return texts
}

// Exhaust runs either the reduced or the unreduced search alone, on a body that must pass. It returns
// the number of schedules, and whether those were all.
func Exhaust(t testing.TB, o Options, reduce bool, body func(testing.TB)) (schedules int, complete bool) {
	e := newExplorer(t, o, body)
	for {
		bounded, reduced, preemptedUnlocks := &boundedSearch{queue: []candidate{{}}}, &reducer{}, e.preemptsUnlocks
		next := bounded.next
		if reduce {
			next = reduced.next
		}
		for e.result.schedules = 0; e.preemptsUnlocks == preemptedUnlocks; {
			complete = len(bounded.queue) == 0 || reduced.finished
			if complete || bounded.gaveUp || reduced.gaveUp || e.result.schedules >= e.Schedules {
				return e.result.schedules, complete
			}
			if diverged := next(e); diverged != nil {
				t.Fatal(notRepeatable, diverged)
			}
			if e.result.failure != nil {
				t.Fatal(e.result.report(t.Name()))
			}
		}
	}
}
