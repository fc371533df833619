package untried_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/cli/internal/untried"
	"github.com/wlmsim/wlmsim/sim/result"
)

var (
	step        = result.Untried{Name: "steps.1", Line: 3, Message: "no effect"}
	otherStep   = result.Untried{Name: "steps.2", Line: 3, Message: "no effect"}
	drawnStep   = result.Untried{Name: "steps.1", Line: 3, Message: "no effect", Drawn: true}
	expectation = result.Untried{Name: "expect x", Line: 5, Message: "not checked", Drawn: true}
)

func run(seed uint64, left ...result.Untried) *result.Result {
	r := &result.Result{File: "a.yaml", Seed: seed, Untried: left}
	r.Add()
	return r
}

func withExpectation(r *result.Result, v check.Verdict) *result.Result {
	r.Add(result.Check{Result: check.Result{Name: expectation.Name, Line: expectation.Line, Verdict: v}})
	return r
}

func inFile(path string, r *result.Result) *result.Result {
	r.File = path
	return r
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
	exploration := run(0)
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
			untried.Judge(row.runs)
			require.Equal(t, row.want, verdictsOf(row.runs))
			untried.Reopen(row.runs)
			require.Equal(t, before, verdictsOf(row.runs))
		})
	}
}

func TestReopenRestoresTheResult(t *testing.T) {
	r := withExpectation(run(1, step), check.Passed)
	require.Equal(t, []*result.Result{r}, untried.Judge([]*result.Result{r}))
	untried.Reopen([]*result.Result{r})
	require.Equal(t, withExpectation(run(1, step), check.Passed), r)
}
