package shrink

import (
	"context"
	"crypto/sha256"
	"fmt"
	"slices"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/internal/report/triage"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// trialSeeds is how many seeds decide whether a [part], a step or a load, matters to a failure. Any removal
// changes the network's latencies, so one seed alone would make irrelevant parts look necessary.
const trialSeeds = 10

// trials runs files to learn the verdict of one expectation, and remembers the outcomes.
type trials struct {
	ctx      context.Context
	run      Runner
	original Failure
	known    map[trialKey]trial
}

type trialKey struct {
	file [sha256.Size]byte
	seed uint64
}

// trial is the outcome of one run. If the run reached no verdict on the expectation, failed and passed are both
// false.
type trial struct {
	failed, passed  bool
	failedOtherwise bool // true if the expectation failed, but with another symptom than in the original failure
	unfinished      bool // true if the run timed out or was killed before the expectation failed, or has no result
	failure         Failure
	notes           []result.Warning // which faults had no effect
}

func newTrials(ctx context.Context, run Runner, original Failure) *trials {
	return &trials{ctx: ctx, run: run, original: original, known: map[trialKey]trial{}}
}

// seeds returns the seed of the original failure and those that follow it.
func (t *trials) seeds() (seeds []uint64) {
	for n := range uint64(trialSeeds) {
		seeds = append(seeds, t.original.Seed+n)
	}
	return seeds
}

// outcome returns the outcome of running f with a seed. It caches outcomes, so it runs each pair only once.
func (t *trials) outcome(f *scenario.File, seed uint64) trial {
	key := trialKey{sha256.Sum256(scenario.Print(f)), seed}
	if _, ok := t.known[key]; !ok {
		t.known[key] = t.execute(f, seed)
	}
	return t.known[key]
}

func (t *trials) execute(f *scenario.File, seed uint64) trial {
	if t.ctx.Err() != nil {
		return trial{unfinished: true}
	}
	r, err := t.run(t.ctx, f, seed)
	if err != nil {
		// The file could not be run, so the expectation counts as neither failed nor passed.
		return trial{unfinished: true}
	}
	if failedCheck(r, t.original) != nil {
		failure := failureOf(r, t.original)
		isSame := failure.symptom == t.original.symptom
		return trial{failed: isSame, failedOtherwise: !isSame, failure: failure}
	}
	passes := func(c result.Check) bool {
		return c.Verdict == check.Passed && oneLine(c.Name) == oneLine(t.original.Check)
	}
	wasStopped := func(c result.Check) bool { return c.Name == triage.ProcessCheck && c.Verdict == check.Inconclusive }
	return trial{
		passed:     slices.ContainsFunc(r.Checks, passes),
		unfinished: r.Incomplete || slices.ContainsFunc(r.Checks, wasStopped),
		notes:      r.Notes,
	}
}

// failureRate counts the seeds of a file by what became of the expectation. failed counts those that failed it with
// the symptom of the original failure, such as "status 429", and otherwise counts those with another symptom.
// decided counts all seeds with which it failed or passed.
type failureRate struct{ failed, otherwise, decided int }

func (r failureRate) String() string { return fmt.Sprintf("%d of %d", r.failed, r.decided) }

// describeOthers returns a text such as ", and 3 in another way" for the seeds that failed with another symptom than
// the original failure. It returns "" if there are none.
func (r failureRate) describeOthers() string {
	if r.otherwise == 0 {
		return ""
	}
	return fmt.Sprintf(", and %d in another way", r.otherwise)
}

// rate runs f with each of the [trials.seeds], and counts the failures. Once the time is up, it counts only the
// runs whose outcomes are already known.
func (t *trials) rate(f *scenario.File) (r failureRate) {
	for _, seed := range t.seeds() {
		o := t.outcome(f, seed)
		if o.failed {
			r.failed++
		}
		if o.failedOtherwise {
			r.otherwise++
		}
		if o.failed || o.failedOtherwise || o.passed {
			r.decided++
		}
	}
	return r
}

// isClearlyBelow reports whether r is lower than other by at least half the seeds, as 2 and 7 of 10 are. For two
// files that each fail half of the time, which is the worst case, that happens by chance in one comparison of 48. A
// seed for which r has no verdict is counted as a failure, since it might have failed.
func (r failureRate) isClearlyBelow(other failureRate) bool {
	undecided := trialSeeds - r.decided
	return other.failed-(r.failed+undecided) >= trialSeeds/2
}
