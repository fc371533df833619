package report_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/columns"
	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/internal/report"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/wlm"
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
	below, footnote, _ := strings.Cut(below, "\n")
	require.Equal(t, "  known bug: a 429 is lost (an expected failure of invariants rejection_attribution, stats_match)", below)
	require.Regexp(t, `^  \(To learn what schedules and preemptions are, .*\)\n$`, footnote)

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

func labelOfBug(t *testing.T, profile, why string) string {
	t.Helper()
	r := &result.Result{File: "a.yaml", Profile: profile, Verdict: check.Passed}
	r.Add(result.Check{Name: "stats_match", Verdict: check.ExpectedFailure, KnownBugs: check.ListOf(why)})
	var b strings.Builder
	require.NoError(t, report.Write(&b, "text", []*result.Result{r}, report.Options{}))
	_, below, _ := strings.Cut(b.String(), "\n  ")
	label, _, _ := strings.Cut(below, ":")
	return label
}

func TestOnlyAReleasedBugIsOneOfOpenSearch(t *testing.T) {
	for _, c := range []struct{ profile, why, want string }{
		{"3.10", "names are joined and split on U+001F", "known bug of OpenSearch"},
		{"submitted", "names are trimmed when they are split", "known bug of OpenSearch"},
		{"submitted", "names are joined and split on commas", `known bug of profile "submitted"`},
		{"3.10", "names are joined and split on commas", "known bug, turned on by switch principal_join=comma"},
		{"reviewed", "an increment counts until it is rolled back", "known bug, turned on by switch acquire=rollback"},
		{
			"3.10", "reading the unsynchronized map during a write fails, and the error swallows the 429",
			"known bug, turned on by switches counters=plain and count_failure=swallows_rejection",
		},
		{"3.10", "the wording of an earlier release", "known bug"},
	} {
		require.Equal(t, c.want, labelOfBug(t, c.profile, c.why), "%s: %s", c.profile, c.why)
	}
}

func TestEveryBugThatASwitchTurnsOnSaysWhoseItIs(t *testing.T) {
	testenv.Slow(t)
	for _, profile := range wlm.ProfileNames() {
		base, err := wlm.SwitchesOf(profile)
		require.NoError(t, err)
		for _, name := range base.Names() {
			for _, value := range base.Values(name) {
				switches, err := base.With(name, value)
				require.NoError(t, err)
				for _, bug := range check.KnownBugs(switches) {
					require.Regexp(t, "^known bug( of|, turned on by) ", labelOfBug(t, profile, bug.Why), "%s, %s=%s", profile, name, value)
				}
			}
		}
	}
}
