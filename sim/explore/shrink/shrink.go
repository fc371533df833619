package shrink

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/wlmsim/wlmsim/internal/goruntime/exact"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/explore"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// ErrNothing is returned if a result has no failure that can be shrunk, or if the failure did not reproduce.
var ErrNothing = errors.New("nothing to shrink")

// Failure is how a file fails.
type Failure struct {
	Check    string // the check's name, such as an invariant, or "expect ..." or "never ..." with the expression
	Message  string
	Schedule explore.Schedule // the explored schedule that fails; nil for a run
	Seed     uint64           // the seed of the failing run

	symptom         string           // the [check.Result.Symptom] of a run
	mayLackSymptoms bool             // true if symptom may be incomplete, as in a result that was read from JSON
	impossibleSteps []string         // the actions of the steps that the failing run could not carry out
	untried         []result.Untried // what the failing run left untried
	unsettled       bool             // true if the failing run failed "settles", perhaps beside Check
	delaysRequest   bool             // true if Schedule lets time pass while a request between running nodes waits
}

// OfExpectation reports whether an expectation of the file failed, and not an invariant.
func (f Failure) OfExpectation() bool {
	// Derive the kind from the check's name, because a saved failure records no kind.
	kind := check.Result{Name: f.Check}.EffectiveKind()
	// A check whose whole name is "expect" is not an expectation. It reports a step that could not start.
	hasExpression := f.Check != string(kind)
	return hasExpression && (kind == check.Expect || kind == check.Never)
}

// agreesWith reports whether a run with the given symptom, such as "status 429", has failed in the same way as f. If
// f's own symptom may be incomplete, the given symptom only has to contain every part of it.
func (f Failure) agreesWith(symptom string) bool {
	if !f.mayLackSymptoms {
		return symptom == f.symptom
	}
	isMissing := func(part string) bool { return !strings.Contains(symptom, part) }
	return !slices.ContainsFunc(strings.Split(f.symptom, ", "), isMissing)
}

// Shrunk is the smallest file that was found to fail in the same way.
type Shrunk struct {
	File    *scenario.File
	Failure Failure
	Tried   int  // files that were run or explored
	Least   bool // true if nothing more can be removed; false if the time ran out
	// Whole reports that nothing was removed from the scenario, since no smaller one was shown to fail its
	// expectation for the same reason. It is unrelated to [explore.Whole], which tells an explored cluster from a
	// single node.
	Whole bool
}

// A reproducer runs or explores the candidate f, and reports whether it fails in the same way as want, the
// failure of a larger file. If so, it returns the candidate's own failure, whose seed or schedule can differ.
type reproducer func(f *scenario.File, want Failure) (Failure, bool)

// shrinker holds the smallest failing file so far, and replaces it with each candidate that still fails.
type shrinker struct {
	Shrunk
	ctx       context.Context
	reproduce reproducer
	tried     map[string]bool // the text of each candidate so far
	// needsSwitches is true if the failure disappears without the file's key "switches", which changes the
	// throttle's behavior. Each candidate must then also stop failing without its switches. Otherwise a cut could
	// make an expectation false merely by removing what the expectation is about.
	needsSwitches bool
}

// firstFailure returns the first failure of a result that can be shrunk.
func firstFailure(failed *result.Result) (Failure, error) {
	i := slices.IndexFunc(failed.Checks, func(c result.Check) bool {
		kind := c.EffectiveKind()
		return c.Verdict == check.Failed && kind != check.Sometimes && kind != check.Fails
	})
	if i < 0 {
		return Failure{}, ErrNothing
	}
	c := &failed.Checks[i]
	schedule, err := explore.ParseSchedule(c.Schedule)
	// The result may have been read from JSON, and so may lack details such as the full symptom. The first replay
	// of the file fills them in.
	return Failure{Check: c.Name, Schedule: schedule, Seed: failed.Seed, symptom: c.Symptom, mayLackSymptoms: true}, err
}

// shrink shrinks the file f. failed is the result in which f has failed.
func shrink(ctx context.Context, f *scenario.File, failed *result.Result, reproduce reproducer) (*Shrunk, error) {
	failure, err := firstFailure(failed)
	if err != nil {
		return nil, err
	}
	s := &shrinker{ctx: ctx, reproduce: reproduce, tried: map[string]bool{}}
	s.File, s.Failure = f.For(failed.Profile), failure
	again := s.try(func(g *scenario.File) { prepare(g, failed.Exploration) })
	switch {
	case ctx.Err() != nil:
		return nil, fmt.Errorf("timed out before reproducing the failure: %w", context.Cause(ctx))
	case !again:
		return nil, ErrNothing
	}
	if failed.Exploration == nil || !failure.OfExpectation() {
		s.needsSwitches = len(s.File.Switches) > 0 && !s.failsWithoutSwitches(s.File)
	}
	s.Whole = failure.OfExpectation() && !s.needsSwitches
	round := s.round
	if s.Whole {
		round = s.shortenSchedule // This does nothing for a run, which has no schedule.
	}
	for round() {
	}
	s.Least = ctx.Err() == nil
	return &s.Shrunk, nil
}

// prepare makes the numbers of managers and data nodes explicit in f, or clears them if only a single node was
// explored. If that node was explored with a bound on preemptions above the default, prepare also writes the bound
// into f, because it may have come from a flag. e is the result of f's exploration, or nil if f was run.
func prepare(f *scenario.File, e *result.Exploration) {
	nodes := f.Filled().Cluster
	if e == nil {
		f.Explore = nil
	} else if !explore.Whole(f) {
		// Declare no managers or data nodes, because the exploration of a single node does not start the rest of
		// the cluster.
		nodes.Managers, nodes.Data = 0, 0
		if e.Preemptions != nil && *e.Preemptions > explore.DefaultPreemptions {
			f.Explore.Preemptions = e.Preemptions
		}
	}
	f.Cluster.Managers, f.Cluster.Data = nodes.Managers, nodes.Data
}

// round tries every simplification of the file: first the [compoundCuts], and then each cut of a [cutter]. It
// reports whether any of them made the file smaller, but returns false once the time is up.
func (s *shrinker) round() (smaller bool) {
	for _, compoundCut := range compoundCuts {
		smaller = s.try(compoundCut) || smaller
	}
	for n := 0; s.ctx.Err() == nil; {
		c := cutter{left: n}
		cut := s.try(func(g *scenario.File) { c.value(reflect.ValueOf(g).Elem()) })
		if c.left >= 0 { // the file has no more cuts
			return smaller
		}
		smaller = smaller || cut
		if !cut {
			n++
		}
	}
	return false
}

// try applies change to a copy of the smallest file so far, and reports whether the copy has replaced that file. For
// that, the copy must be valid, must not have been tried before, and must fail in the same way before the time is
// up. It must have no new step that cannot be carried out, and must not risk a new failure of "settles". If
// s.needsSwitches is set, it must also stop failing without its switches.
func (s *shrinker) try(change func(*scenario.File)) bool {
	g, err := s.File.Changed(change)
	if err != nil || s.tried[string(scenario.Print(g))] {
		return false
	}
	isOriginal := s.Tried == 0
	if !isOriginal && s.Failure.unsettled && risksQuorum(s.File, g) {
		return false
	}
	s.tried[string(scenario.Print(g))] = true
	s.Tried++
	got, ok := s.reproduce(g, s.Failure)
	failsToSettleToo := got.unsettled && !s.Failure.unsettled
	if !isOriginal && (addsImpossibleStep(s.Failure, got) || failsToSettleToo) {
		return false
	}
	if !ok || s.needsSwitches && s.failsWithoutSwitches(g) || s.ctx.Err() != nil {
		return false
	}
	s.File, s.Failure = g, got
	return true
}

func (s *shrinker) failsWithoutSwitches(f *scenario.File) bool {
	g, err := f.Changed(func(g *scenario.File) { g.Switches = nil })
	if err != nil {
		return false
	}
	inAnyWay := s.Failure
	inAnyWay.symptom, inAnyWay.mayLackSymptoms = "", true
	_, fails := s.reproduce(g, inAnyWay)
	return fails
}

// failedCheck returns the check that f names if it has failed in r, or else nil. If several failed checks have that
// name, it prefers one with f's symptom.
func failedCheck(r *result.Result, f Failure) (first *result.Check) {
	for i := range r.Checks {
		c := &r.Checks[i]
		if c.Verdict != check.Failed || oneLine(c.Name) != oneLine(f.Check) {
			continue
		}
		if c.Symptom == f.symptom {
			return c
		}
		first = cmp.Or(first, c)
	}
	return first
}

// Runner runs a validated file with a seed. An error means that there is no result.
type Runner func(ctx context.Context, f *scenario.File, seed uint64) (*result.Result, error)

// seedsPerCandidate is the most seeds with which a candidate is run. A cut changes the run's timing, so the failure
// may need another seed. More seeds would allow more cuts, but would cost time, because a candidate that passes is
// run with every seed.
const seedsPerCandidate = 3

// failureOf returns how r has failed the check that want names. That check must have failed in r.
func failureOf(r *result.Result, want Failure) Failure {
	c := failedCheck(r, want)
	return Failure{
		Check: c.Name, Message: c.Message, Seed: r.Seed, symptom: c.Symptom, impossibleSteps: impossibleSteps(r),
		untried: r.Untried, unsettled: failedCheck(r, Failure{Check: string(scenario.Settles)}) != nil,
	}
}

// Run shrinks a file that has failed in a run. failed is the result of that run. Ranges and choices become the
// constants that the run drew.
//
// If an expectation failed, each smaller file must still meet the expectation in a control. A control is the same
// file with one difference: no switches, the profile "reviewed" instead of "submitted", another seed, or no faults.
// A file that has no control is kept whole, and so is a test of wlmsim fuzz unless its control is the file without
// switches.
//
// If the control is not the file without switches, Run also checks that the small file fails for the original reason.
// It tries several sets of steps and loads. If removing such a set makes the original file pass, removing it must
// make the small file pass too.
//
// With any control, the result's description (its key "about") says how many seeds fail with and without each fault.
//
// If the failure was found among many seeds, campaign holds the results of those seeds. Otherwise it is nil.
// Run takes a passing seed from them as a possible control, which helps if only a few seeds pass.
func Run(
	ctx context.Context, f *scenario.File, failed *result.Result, campaign []*result.Result, run Runner,
) (*Shrunk, error) {
	f = withNamedDetection(f, failed.Profile)
	once := func(f *scenario.File, want Failure, seed uint64) (Failure, bool) {
		r, err := run(ctx, f, seed)
		if err != nil || failedCheck(r, want) == nil {
			return Failure{}, false
		}
		got := failureOf(r, want)
		return got, want.agreesWith(got.symptom)
	}

	drawn := withDrawnValues(f, failed.Seed, failed.Notes)
	s, err := shrink(ctx, drawn, failed, func(f *scenario.File, want Failure) (Failure, bool) {
		for seed := want.Seed; seed < want.Seed+seedsPerCandidate; seed++ {
			got, fails := once(f, want, seed)
			// Only in the deterministic build does a seed always give the same run. In the normal build, require the
			// failure twice, so that a rare accident does not count.
			if fails && !exact.Enabled {
				got, fails = once(f, want, seed)
			}
			if fails {
				return got, true
			}
		}
		return Failure{}, false
	})
	if err != nil {
		return nil, err
	}

	// Remove no parts from a test of wlmsim fuzz. Its expectations were derived from all its steps, and need not
	// hold for fewer.
	if s.Failure.OfExpectation() && !f.Generated {
		t := newTrials(ctx, run, s.Failure)
		if s.Whole {
			removeParts(t, s, f, failed, campaign)
		} else if faults, _ := partsOf(s.File); faults != nil {
			s.File.About = describeFaults(t, s.File, true)
		}
	}

	s.File, err = s.File.Changed(func(g *scenario.File) {
		g.Seed = s.Failure.Seed
		allowUntried(g, s.Failure.untried)
	})
	return s, err
}

// withNamedDetection returns f under a profile, with its failure detection as a key. The default can depend on a
// [scenario.File.FormerHeader], which the candidates and the shrunk file lack.
func withNamedDetection(f *scenario.File, profile string) *scenario.File {
	f = f.For(profile)
	f.Cluster.FailureDetection = f.Filled().Cluster.FailureDetection
	return f
}

// allowUntried sets allow_no_effect on the steps of f that its failing run has left untried. Otherwise the file would
// be inconclusive once the failure is fixed.
func allowUntried(f *scenario.File, untried []result.Untried) {
	for i := range f.Steps {
		step := &f.Steps[i]
		isThisStep := func(u result.Untried) bool { return u.Name == scenario.StepPath(step.ID(), i) }
		step.AllowNoEffect = step.AllowNoEffect || slices.ContainsFunc(untried, isThisStep)
	}
}

// A smaller file is first replayed with the failing schedule of the larger file. If it passes, other schedules are
// explored, with these numbers as [explore.Options.Schedules]. Higher bounds would allow more simplifications, but
// cost time for each smaller file that no longer fails.
const (
	maxNodeSchedules    = 200 // On a single node, the schedules with the fewest preemptions come first.
	maxClusterSchedules = 20  // A whole cluster's schedules are random, and each takes longer.
)

// Explore shrinks a file that has failed in an exploration. failed is the result of that exploration. If an
// expectation failed, it keeps the scenario and shortens only the schedule: in a smaller scenario the expectation
// can be false without any race.
func Explore(ctx context.Context, f *scenario.File, failed *result.Result) (*Shrunk, error) {
	if f.FormerHeader() != "" && explore.Whole(f) {
		f = withNamedDetection(f, failed.Profile)
	}
	s, err := shrink(ctx, f, failed, func(f *scenario.File, want Failure) (Failure, bool) {
		o := explore.Options{Context: ctx, Schedules: maxNodeSchedules}
		if explore.Whole(f) {
			o.Schedules = maxClusterSchedules
		}
		_, got, err := Again(f, want, o)
		return got, err == nil && got.Check != ""
	})
	if err != nil || explore.Whole(s.File) {
		return s, err
	}
	return s, s.allowPreemptions()
}

// allowPreemptions raises the file's bound on preemptions to the number in its failing schedule, which can have
// grown during shrinking. An exploration of the file can then find the failure without being given the schedule.
func (s *Shrunk) allowPreemptions() error {
	r, err := explore.Run(s.File, explore.Options{Schedule: s.Failure.Schedule})
	if err != nil || len(r.Exploration.Outcomes) == 0 {
		return err
	}
	bound := explore.DefaultPreemptions
	if given := s.File.Explore.Preemptions; given != nil {
		bound = *given
	}
	needed := r.Exploration.Outcomes[0].Preemptions
	if needed > bound {
		s.File, err = s.File.Changed(func(g *scenario.File) { g.Explore.Preemptions = &needed })
	}
	return err
}

// Again explores f until the check that want names fails. It first replays want's schedule, skipping the steps
// that f cannot take, and then tries other schedules. If none fails, got is the zero value. If the context of o
// ends before the failure is found, Again returns its error with the result so far.
func Again(f *scenario.File, want Failure, o explore.Options) (r *result.Result, got Failure, err error) {
	o.Until = func(r *result.Result) bool { return failedCheck(r, want) != nil }
	same := o
	same.Schedule, same.Loose = want.Schedule, true
	for _, o := range []explore.Options{same, o} {
		r, err = explore.Run(f, o)
		if r == nil {
			return nil, Failure{}, err
		}
		if c := failedCheck(r, want); c != nil {
			schedule, err := explore.ParseSchedule(c.Schedule)
			got = Failure{Check: c.Name, Message: c.Message, Schedule: schedule, impossibleSteps: impossibleSteps(r)}
			_, got.delaysRequest = result.DelayNote(r)
			return r, got, err
		}
		if err != nil {
			return r, Failure{}, err
		}
	}
	return r, Failure{}, nil
}
