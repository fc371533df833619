package report_test

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/report"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// drawnRuns returns a run for each time that was drawn from 0s..10s. A time that ends in ! failed, and one
// that ends in ? is inconclusive.
func drawnRuns(times string) (runs []*result.Result) {
	for i, word := range strings.Fields(times) {
		at := strings.TrimRight(word, "!?")
		verdicts := map[string]check.Verdict{"": check.Passed, "!": check.Failed, "?": check.Inconclusive}
		runs = append(runs, &result.Result{
			File: "f.yaml", Profile: "3.10", Seed: uint64(i), Verdict: verdicts[word[len(at):]], SimulatedSeconds: 1,
			Drawn:     []string{"steps.boom.at=" + at, "steps.boom.crash=" + []string{"d1", "leader"}[i%2]},
			DrawnFrom: map[string]scenario.Range{"steps.boom.at": {Max: scenario.Duration(10 * time.Second)}},
		})
	}
	return runs
}

func textOfRuns(t *testing.T, runs []*result.Result, o report.Options) string {
	var b strings.Builder
	require.NoError(t, report.Write(&b, "text", runs, o))
	return b.String()
}

func TestSummaryCountsDraws(t *testing.T) {
	for _, row := range []struct{ name, times, want string }{
		{"span", "9s 2s! 3s 1s 4s! 2.5s! 3.5s?", "3 of 4 in 2s..4s, 0 of 2 outside"},
		{"span of all runs", "2s! 3s 4s! 2.5s!", "3 of 4 in 2s..4s, and no run outside"},
		{"few failures", "9s! 2s! 3s", "2 of 3, at 2s and 9s"},
		{"nodes", "9s 2s! 3s", "d1 0 of 2, leader 1 of 1"},
		{"inner gap", "8s 1s 3s", "0 of 3 in 0s..10s; the widest untried gap is 5s, from 3s to 8s"},
		{"gap at the start", "7s 8s", "the widest untried gap is 7s, from 0s to 7s"},
		{"gap at the end", "1s 2s 6s?", "0 of 2 in 0s..10s; the widest untried gap is 8s, from 2s to 10s"},
	} {
		t.Run(row.name, func(t *testing.T) {
			text := textOfRuns(t, drawnRuns(row.times), report.Options{})
			require.Contains(t, text, row.want+"\n")
		})
	}
}

func TestSummaryCountsFaultsWithoutEffect(t *testing.T) {
	runs := drawnRuns(strings.Repeat("1s ", 12) + "2s?")
	runs[12].Incomplete = true // It cannot tell.
	for i, r := range runs[:12] {
		r.Notes = append(r.Notes, result.Warning{Line: 7, Subject: "no effect: steps.3"})
		if i < 5 {
			r.Notes = append(r.Notes, result.Warning{Line: 6, Subject: "no effect: steps.boom"})
		}
	}
	for _, brief := range []bool{false, true} {
		text := textOfRuns(t, runs, report.Options{Brief: brief})
		require.Contains(t, text, `  in 12 of 12 runs, a fault could not start or had no effect:
    steps.boom (line 6) in 5 runs
    steps.3 (line 7) never took effect
`)
		require.Contains(t, text, "; 12 with a fault that had no effect; 1 fault never took effect;")
	}
}

func TestFaultThatTookEffectOnOpenSearchIsCounted(t *testing.T) {
	runs := drawnRuns("1s 1s")
	runs[0].Notes = []result.Warning{{Subject: "no effect: steps.boom"}}
	runs[1].SimulatedSeconds, runs[1].StepRows = 0, []result.StepRow{{Action: "crash d1"}}
	require.Contains(t, report.Summary(runs), "1 with a fault that had no effect")
	require.NotContains(t, report.Summary(runs), "never took effect")
}
