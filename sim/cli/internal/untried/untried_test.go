package untried_test

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/cli/internal/untried"
	"github.com/wlmsim/wlmsim/sim/result"
)

var (
	step        = result.Untried{Name: "steps.1", Line: 3, Message: "no effect"}
	movedStep   = result.Untried{Name: "steps.1", Line: 4, Message: "no effect"}
	otherStep   = result.Untried{Name: "steps.2", Line: 3, Message: "no effect"}
	drawnStep   = result.Untried{Name: "steps.1", Line: 3, Message: "no effect", Drawn: true}
	expectation = result.Untried{Name: "expect x", Line: 5, Message: "not checked", Drawn: true}
)

// run returns a passed run of a file with two steps. It has tried those that it has not left untried.
func run(seed uint64, left ...result.Untried) *result.Result {
	r := &result.Result{File: "a.yaml", Digest: "first", Seed: seed, Untried: left}
	for _, name := range []string{step.Name, otherStep.Name} {
		if !slices.ContainsFunc(left, func(u result.Untried) bool { return u.Name == name }) {
			r.Tried = append(r.Tried, name)
		}
	}
	r.Add()
	return r
}

// withExpectation adds a check of the same expression for each verdict, on consecutive lines.
func withExpectation(r *result.Result, verdicts ...check.Verdict) *result.Result {
	for i, v := range verdicts {
		r.Add(result.Check{Name: expectation.Name, Line: expectation.Line + i, Verdict: v})
	}
	return r
}

func inFile(path string, r *result.Result) *result.Result {
	r.File = path
	return r
}

func edited(r *result.Result) *result.Result {
	r.Digest = "second"
	return r
}

func silent(r *result.Result) *result.Result {
	r.Tried = nil
	return r
}

// old returns r as release 0.20.0 stored it.
func old(r *result.Result) *result.Result {
	r.Digest = ""
	return silent(r)
}

func stopped(r *result.Result) *result.Result {
	r.Incomplete, r.Verdict = true, check.Inconclusive
	return silent(r)
}

func verdictsOf(results []*result.Result) (all []check.Verdict) {
	for _, r := range results {
		all = append(all, r.Verdict)
	}
	return all
}

func TestPassIsWithheldOnlyIfNoRunHasTried(t *testing.T) {
	const passed, failed, inconclusive, notChecked = check.Passed, check.Failed, check.Inconclusive, check.NotChecked
	type runs = []*result.Result
	type verdicts = []check.Verdict
	exploration := silent(run(0))
	exploration.Exploration = &result.Exploration{}

	for _, row := range []struct {
		name string
		runs runs
		want verdicts
	}{
		{"one run", runs{run(1, step)}, verdicts{inconclusive}},
		{"no seed tries the step", runs{run(1, step), run(2, step)}, verdicts{inconclusive, inconclusive}},
		{"one seed tries the step", runs{run(1, step), run(2)}, verdicts{passed, passed}},
		{"each seed tries another step", runs{run(1, step), run(2, otherStep)}, verdicts{passed, passed}},
		{"the step has moved", runs{run(1, step), run(2, movedStep)}, verdicts{inconclusive, inconclusive}},
		{"an edit of the file tries the step", runs{run(1, step), edited(run(2))}, verdicts{inconclusive, passed}},
		{"a run that says nothing", runs{run(1, step), silent(run(2))}, verdicts{inconclusive, passed}},
		{"a stopped run", runs{run(1, step), stopped(run(2))}, verdicts{passed, inconclusive}},
		{"an old run tries the step", runs{old(run(1, step)), old(run(2))}, verdicts{passed, passed}},
		{"an old step has moved", runs{old(run(1, step)), old(run(2, movedStep))}, verdicts{inconclusive, inconclusive}},
		{"an old run beside a new one", runs{run(1, step), old(run(2))}, verdicts{inconclusive, passed}},
		{"another file", runs{run(1, step), inFile("b.yaml", run(1))}, verdicts{inconclusive, passed}},
		{"another spelling of the file", runs{run(1, step), inFile("./a.yaml", run(2))}, verdicts{passed, passed}},
		{"an exploration of the file", runs{run(1, step), exploration}, verdicts{inconclusive, passed}},
		{"a failed run", runs{run(1, step), withExpectation(run(2, step), failed)}, verdicts{inconclusive, failed}},
		{"a failed run tries the step", runs{run(1, step), withExpectation(run(2), failed)}, verdicts{passed, failed}},
		{"a drawn step with one seed", runs{run(1, drawnStep), run(1, drawnStep)}, verdicts{passed, passed}},
		{"a drawn step with two seeds", runs{run(1, drawnStep), run(2, drawnStep)}, verdicts{inconclusive, inconclusive}},
		{
			"one seed checks the expectation",
			runs{withExpectation(run(1, expectation), notChecked), withExpectation(run(2), passed)},
			verdicts{passed, passed},
		},
		{
			"only a later copy of the expectation is checked",
			runs{withExpectation(run(1, expectation), notChecked, passed), withExpectation(run(2, expectation), notChecked, passed)},
			verdicts{inconclusive, inconclusive},
		},
		{
			"another profile lacks the expectation",
			runs{withExpectation(run(1, expectation), notChecked), withExpectation(run(2, expectation), notChecked), run(1)},
			verdicts{inconclusive, inconclusive, passed},
		},
		{
			"results of an earlier release",
			runs{withExpectation(run(1), notChecked), withExpectation(run(2), notChecked)},
			verdicts{passed, passed},
		},
	} {
		t.Run(row.name, func(t *testing.T) {
			before := verdictsOf(row.runs)
			judged := untried.Judge(row.runs, untried.Complete)
			require.Equal(t, row.want, verdictsOf(judged))
			require.Equal(t, before, verdictsOf(row.runs), "the results themselves stay as they are")
			require.Equal(t, judged, untried.Judge(judged, untried.Complete), "judging again changes nothing")
		})
	}
}

func TestWithheldPassNeedsARunThatHasTried(t *testing.T) {
	awaitsRuns := func(*result.Result) bool { return true }
	own := []*result.Result{run(1, drawnStep), run(2, drawnStep)}
	require.Equal(t, own, untried.Judge(own, awaitsRuns))

	withheld := untried.Judge(own, untried.Complete)[:1]
	require.Equal(t, check.Inconclusive, withheld[0].Verdict)
	require.Equal(t, withheld, untried.Judge(withheld, awaitsRuns), "beside missing runs")
	require.Equal(t, withheld, untried.Judge(withheld, untried.Complete), "without the other seed")
	require.Equal(t, own[0], untried.Judge(append(withheld, run(3)), awaitsRuns)[0])
}
