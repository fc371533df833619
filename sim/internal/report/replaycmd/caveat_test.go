package replaycmd_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/internal/report/replaycmd"
	"github.com/wlmsim/wlmsim/sim/result"
)

func TestCaveatNamesWhatHasDecidedTheVerdictBesidesTheRun(t *testing.T) {
	fixed, drawn := result.Untried{Name: "steps.2"}, result.Untried{Name: "steps.2", Drawn: true}
	other := func(v check.Verdict) check.Result { return check.Result{Name: "other", Verdict: v} }
	for _, row := range []struct {
		name   string
		r      result.Result
		checks []check.Result
		want   string
	}{
		{"an ordinary failure", result.Result{}, []check.Result{other(check.Failed)}, "^$"},
		{"no seed tried a step", result.Result{Untried: []result.Untried{drawn}}, []check.Result{drawn.Check()}, "passes by itself"},
		{"another seed tried it", result.Result{Untried: []result.Untried{drawn}}, nil, "^$"},
		{"inconclusive by itself", result.Result{Untried: []result.Untried{drawn}}, []check.Result{other(check.Inconclusive)}, "^$"},
		{"no run tried a fixed step", result.Result{Untried: []result.Untried{fixed}}, []check.Result{fixed.Check()}, "^$"},
		{"another profile tried it", result.Result{Untried: []result.Untried{fixed}}, nil, "inconclusive, because it does not test steps.2"},
		{"stopped", result.Result{Incomplete: true}, []check.Result{other(check.Inconclusive)}, "may get further"},
		{"stopped after a failure", result.Result{Incomplete: true}, []check.Result{other(check.Failed)}, "^$"},
		{"live", result.Result{Live: true}, []check.Result{other(check.Failed)}, "timing"},
	} {
		t.Run(row.name, func(t *testing.T) {
			row.r.Add(result.Of(row.checks)...)
			require.Regexp(t, row.want, replaycmd.Caveat(&row.r))
		})
	}
}
