package fuzz

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/internal/english"
	"github.com/wlmsim/wlmsim/internal/rarepath"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
	"github.com/wlmsim/wlmsim/wlm"
)

// Coverage divides names into those that some test reached and the others.
type Coverage struct{ Reached, Missed []string }

// String says how many names were reached, and lists those that were not.
func (c Coverage) String() string {
	if len(c.Missed) == 0 {
		return fmt.Sprintf("all %d reached", len(c.Reached))
	}
	return fmt.Sprintf("%d of %d reached; never: %s",
		len(c.Reached), len(c.Reached)+len(c.Missed), strings.Join(c.Missed, ", "))
}

func (c *Coverage) add(name string, reached bool) {
	if reached {
		c.Reached = append(c.Reached, name)
	} else {
		c.Missed = append(c.Missed, name)
	}
}

// Steps returns which of the marked points in a node's code (see [probe.Steps]) the tests have reached.
func Steps(results []*result.Result) (c Coverage) {
	for _, step := range probe.Steps() {
		reachesStep := func(r *result.Result) bool { return slices.Contains(r.Reached, string(step)) }
		if !step.NeedsQueue() || hasQueues(results) {
			c.add(string(step), slices.ContainsFunc(results, reachesStep))
		}
	}
	return c
}

// Invariants returns the coverage of the invariants. An invariant counts as reached if some test has given it a
// verdict other than "not checked".
func Invariants(results []*result.Result) (c Coverage) {
	for _, m := range scenario.Invariants() {
		exercisesInvariant := func(r *result.Result) bool { return exercises(r, m.Invariant) }
		if !m.Invariant.NeedsQueue() || hasQueues(results) {
			c.add(string(m.Invariant), slices.ContainsFunc(results, exercisesInvariant))
		}
	}
	return c
}

// hasQueues reports whether any test has run under a profile with request queues.
func hasQueues(results []*result.Result) bool {
	return slices.ContainsFunc(results, func(r *result.Result) bool {
		switches, _ := wlm.SwitchesOf(r.Profile) // A test that has crashed may name no profile.
		return switches.Queue == wlm.QueueWaits
	})
}

// RarePathsOf counts how often a cluster's history took each rare code path of replication, such as installing a
// snapshot (see package [rarepath]).
func RarePathsOf(events []history.Event) rarepath.Counts {
	counts := rarepath.Counts{}
	counter := rarepath.NewCounter(counts)
	for _, e := range events {
		if e.Kind == history.ReplicaEvent {
			counter.Observe(e.Node, e.Detail)
		}
	}
	return counts
}

// RarePaths returns a text that says how often the tests together took each rare code path (see package [rarepath]).
func RarePaths(results []*result.Result) string {
	sum := rarepath.Counts{}
	for _, r := range results {
		for path, count := range r.RarePaths {
			sum[path] += count
		}
	}
	return sum.String()
}

// ExpectedFailures lists the invariants that known bugs broke, each with its number of tests.
func ExpectedFailures(results []*result.Result) (counts []string) {
	tests := map[string]int{}
	for _, r := range results {
		for i := range r.Checks {
			if r.Checks[i].Verdict == check.ExpectedFailure {
				tests[r.Checks[i].Name]++
			}
		}
	}
	for _, name := range slices.Sorted(maps.Keys(tests)) {
		counts = append(counts, name+" in "+english.Count(tests[name], "test"))
	}
	return counts
}

func exercises(r *result.Result, invariant scenario.Invariant) bool {
	return slices.ContainsFunc(r.Checks, func(c result.Check) bool {
		return c.Name == string(invariant) && c.Verdict != check.NotChecked
	})
}

// Recorder collects the marked points in a node's code (see [probe.Steps]) that one test reaches. It is safe for
// concurrent use.
type Recorder struct{ seen sync.Map }

// Reach records a step.
func (r *Recorder) Reach(step probe.Step) {
	if _, seen := r.seen.Load(step); !seen {
		r.seen.Store(step, true)
	}
}

// Reached returns the recorded steps in the order of [probe.Steps].
func (r *Recorder) Reached() (names []string) {
	for _, step := range probe.Steps() {
		if _, seen := r.seen.Load(step); seen {
			names = append(names, string(step))
		}
	}
	return names
}
