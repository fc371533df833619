package report_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/columns"
	"github.com/wlmsim/wlmsim/sim/report"
	"github.com/wlmsim/wlmsim/sim/result"
)

func explorationWithBug(t *testing.T, why string, schedules int, o report.Options) string {
	t.Helper()
	r := &result.Result{File: "a.yaml", Exploration: &result.Exploration{Schedules: schedules}}
	for _, name := range []string{"rejection_attribution", "stats_match"} {
		c := check.Result{Name: name, Verdict: check.ExpectedFailure, Message: "in step 7", KnownBugs: check.ListOf(why)}
		r.Add(result.Check{Result: c, Schedule: "update first"})
	}
	var b strings.Builder
	require.NoError(t, report.Write(&b, "text", []*result.Result{r}, o))
	return b.String()
}

func TestExplorationHasOneLinePerKnownBug(t *testing.T) {
	_, below, _ := strings.Cut(explorationWithBug(t, "a 429 is lost", 50, report.Options{}), "\n")
	require.Equal(t, "  known bug of OpenSearch: a 429 is lost (rejection_attribution, stats_match)\n", below)

	verbose := explorationWithBug(t, "a 429 is lost", 50, report.Options{Verbose: true})
	replayed := explorationWithBug(t, "a 429 is lost", 1, report.Options{})
	for _, text := range []string{verbose, replayed} {
		require.Contains(t, text, "stats_match: in step 7")
		require.Contains(t, text, "schedule: update first")
	}
}

func TestKnownBugIsWrappedInAPipeToo(t *testing.T) {
	for width, widest := range map[int]int{0: 120, 80: 80} {
		text := explorationWithBug(t, strings.Repeat("a 429 is lost ", 20), 50, report.Options{Width: width})
		require.Equal(t, 20, strings.Count(text, "lost"))
		for _, line := range strings.Split(text, "\n")[1:] {
			require.LessOrEqual(t, columns.Width(line), widest, text)
		}
	}
}
