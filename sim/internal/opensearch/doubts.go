package opensearch

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/internal/outcome"
	"github.com/wlmsim/wlmsim/sim/internal/player/load"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario/expression"
)

// These are the names of the checks that make a real run inconclusive.
const (
	StallCheck   = "stall"   // The nodes stalled, or other processes slowed them.
	CausesCheck  = "causes"  // The nodes gave a 429 for another cause than the simulation did.
	HarnessCheck = "harness" // A step or the end of the run could not be played as in the simulation.
)

const (
	// ownerTimeout is how long a coordinator waits for a shared permit. A stall of that length causes 429s by itself.
	ownerTimeout = 200 * time.Millisecond
	// notableStall is long enough to be a plausible cause of a failure.
	notableStall = ownerTimeout / 4
)

// doubts returns an inconclusive check for each reason to distrust the verdict of a run on real nodes.
// unlikeSimulation has the messages of [Cluster.doubt].
func doubts(simulated, real *result.Result, m machine, unlikeSimulation []string) (all []check.Result) {
	doubt := func(name, message string) {
		all = append(all, check.Result{Name: name, Verdict: check.Inconclusive, Message: message})
	}
	for _, why := range unlikeSimulation {
		doubt(HarnessCheck, why)
	}
	searches := searchesOf(simulated, real)
	if i := slices.IndexFunc(searches, comparedSearches.differInCause); i >= 0 {
		s := searches[i]
		doubt(CausesCheck, fmt.Sprintf("%s got 429s for another cause on real nodes (%s) than in the simulation (%s). "+
			"If an idle machine gives the same, the scenario does not show on OpenSearch what it shows in wlmsim",
			s.name, s.real.ListCauses(), cmp.Or(s.simulated.ListCauses(), "none")))
	}

	// A slightly slow machine is common, and spoils a run far more often than it makes one pass.
	const advice = ", which may have decided the expectations. Run the file again on an idle machine"
	isSpoiled := real.Verdict != check.Passed || all != nil
	switch {
	case m.stall >= ownerTimeout, isSpoiled && m.stall >= notableStall:
		doubt(StallCheck, fmt.Sprintf("the real nodes stalled for up to %v%s, or with fewer nodes and lighter loads",
			m.stall.Round(time.Millisecond), advice))
	case isSpoiled && m.wasCrowded:
		doubt(StallCheck, "other processes kept the CPUs busy, and so slowed the real nodes"+advice)
	}
	return all
}

// comparedSearches has the outcomes of the same searches in both runs.
type comparedSearches struct {
	name            string // such as `load "burst"`
	simulated, real outcome.Counts
}

// searchesOf returns the searches of each load and each step, and then the remaining searches of the run. Those are the
// earlier searches of the steps that are repeated, for which a result has only the last response.
func searchesOf(simulated, real *result.Result) (all []comparedSearches) {
	for _, name := range slices.Sorted(maps.Keys(real.Loads)) {
		all = append(all, comparedSearches{fmt.Sprintf("load %q", name), outcome.Of(simulated.Loads[name]), outcome.Of(real.Loads[name])})
	}
	for _, id := range slices.Sorted(maps.Keys(real.Answers)) {
		all = append(all, comparedSearches{fmt.Sprintf("search %q", id), outcomesOf(simulated.Answers[id]), outcomesOf(real.Answers[id])})
	}

	remaining := comparedSearches{"the searches of repeated steps", outcome.Of(simulated.Searches), outcome.Of(real.Searches)}
	for _, s := range all {
		subtract(&remaining.simulated, s.simulated)
		subtract(&remaining.real, s.real)
	}
	return append(all, remaining)
}

// subtract removes the searches of part from whole.
func subtract(whole *outcome.Counts, part outcome.Counts) {
	for i, n := range part.By {
		whole.By[i] = max(0, whole.By[i]-n)
	}
}

// outcomesOf counts the searches in the response to a step.
func outcomesOf(response any) (c outcome.Counts) {
	switch r := response.(type) {
	case expression.SearchAnswer:
		c.By[load.OutcomeOf(r.Answer)]++
	case expression.MultiAnswer:
		for _, item := range r.Items {
			c.By[load.OutcomeOf(item.Answer)]++
		}
	}
	return c
}

// differInCause reports whether real nodes gave a 429 for a cause that the simulation did not have.
//
// A full limit or queue counts only if it has replaced a cause of the simulation, since an expected 429 could then hide
// the difference. Otherwise the expectations decide, because whether a limit fills is what a scenario asks.
func (s comparedSearches) differInCause() bool {
	m := &outcome.Metrics
	onlyIn := func(one, other outcome.Counts) []outcome.Metric {
		return slices.DeleteFunc(one.NonZero(outcome.Causes()), func(cause outcome.Metric) bool { return cause.Of(other) > 0 })
	}
	hasLostACause := len(onlyIn(s.simulated, s.real)) > 0
	return slices.ContainsFunc(onlyIn(s.real, s.simulated), func(cause outcome.Metric) bool {
		return hasLostACause || !cause.In([]outcome.Metric{m.NodeLimit, m.SharedLimit, m.QueueFull})
	})
}
