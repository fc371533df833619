package diff_test

import (
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/cli/internal/diff"
	"github.com/wlmsim/wlmsim/sim/result"
)

// twelveSeeds returns passed runs of seeds 1 to 12, which have each served that many searches. The last ones get the
// given verdicts instead.
func twelveSeeds(file string, served int, last ...check.Verdict) (all []*result.Result) {
	for seed := range uint64(12) {
		all = append(all, run(file, seed+1, check.Passed, served))
	}
	for i, verdict := range last {
		all[len(all)-len(last)+i].Verdict = verdict
	}
	return all
}

// withLastChecks gives the last result a check with each verdict. All of them have the same name.
func withLastChecks(results []*result.Result, verdicts ...check.Verdict) []*result.Result {
	last := results[len(results)-1]
	for _, verdict := range verdicts {
		last.Checks = append(last.Checks, result.Check{Name: "x", Verdict: verdict})
	}
	return results
}

// diffOf compares two lists of results, and calls their directories "before" and "after".
func diffOf(t *testing.T, before, after []*result.Result) (text, lastLine string, equal bool, err error) {
	a, b := directory(t, before...), directory(t, after...)
	var out strings.Builder
	equal, err = diff.Folders(&out, a, b)
	text = strings.TrimSpace(strings.NewReplacer(a, "before", b, "after").Replace(out.String()))
	return text, text[strings.LastIndex(text, "\n")+1:], equal, err
}

func TestSummaryCoversAllResultsAndNamesTheWorst(t *testing.T) {
	const passed, failed, inconclusive = check.Passed, check.Failed, check.Inconclusive
	before := func(last ...check.Verdict) []*result.Result { return twelveSeeds("a.yaml", 5, last...) }
	after := func(last ...check.Verdict) []*result.Result { return twelveSeeds("a.yaml", 6, last...) }
	rows := []struct {
		name          string
		before, after []*result.Result
		firstSeed     string // of the first table
		want          string
	}{
		{"late failure", before(), after(failed), "12",
			"1 now fails; a, seed 12: passed in before, failed in after: why"},
		{"failure before a cure", before(passed, failed), after(failed, passed), "11",
			"1 now fails, 1 now passes; a, seed 11: passed in before, failed in after: why"},
		{"failure after inconclusive runs", before(), after(inconclusive, inconclusive, failed), "12",
			"1 now fails, 2 are now inconclusive; a, seed 12: passed in before, failed in after: why"},
		{"inconclusive run that now fails", before(failed, inconclusive), after(passed, failed), "12",
			"1 now fails, 1 now passes; a, seed 12: failed in after: why, inconclusive in before: why"},
		{"two failures", before(), after(failed, failed), "11",
			"2 now fail; for example, a, seed 11: passed in before, failed in after: why"},
		{"old failure", before(failed), after(failed), "12",
			"1 still fails; a, seed 12: failed in both, but the details differ"},
		{"another check", withLastChecks(before(failed, failed), passed, failed), withLastChecks(after(failed, failed), failed, failed), "12",
			`1 now fails another check, 1 still fails; a, seed 12: failed in both, but check "x" fails only in after`},
		{"known bug", withLastChecks(before(), passed), withLastChecks(after(), check.ExpectedFailure), "12",
			`1 has a new expected failure; a, seed 12: passed in both, but check "x" is an expected failure only in after`},
		{"cure", before(failed), after(), "12",
			"1 now passes; a, seed 12: passed in after, failed in before: why"},
		{"only details", before(), after(), "1",
			"no verdict has changed; for example, a, seed 1: passed in both, but the details differ"},
	}
	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			text, lastLine, equal, err := diffOf(t, row.before, row.after)
			require.NoError(t, err)
			require.False(t, equal)
			require.Equal(t, "12 of 12 results differ; "+row.want, lastLine)
			require.Regexp(t, "^a.yaml  seed "+row.firstSeed+"\n", text)
			require.Equal(t, 10, strings.Count(text, "a.yaml  seed"))
		})
	}
}

func TestRegressionWithoutATableIsNamed(t *testing.T) {
	before := append(twelveSeeds("a.yaml", 5), twelveSeeds("b.yaml", 5)...)
	after := append(twelveSeeds("a.yaml", 5), twelveSeeds("b.yaml", 6, check.Failed)...)
	for _, r := range after[:12] {
		r.Verdict = check.Failed
	}
	text, _, _, err := diffOf(t, before, after)
	require.NoError(t, err)
	require.Contains(t, text, "and 14 more with differences\n  a.yaml: seeds 11, 12 now fail\n  b.yaml: seed 12 now fails\n\n")
}

func TestFailureThatCannotBeComparedIsNamed(t *testing.T) {
	const want = "1 result failed in after and could not be compared (a, seed 12); "
	before, after := twelveSeeds("a.yaml", 5), twelveSeeds("a.yaml", 5, check.Failed)
	_, lastLine, _, err := diffOf(t, before[:11], after)
	require.NoError(t, err)
	require.Equal(t, want+"0 of 11 results differ; no difference in the results that both directories have", lastLine)

	after[11].Incomplete = true
	_, lastLine, _, err = diffOf(t, before, after)
	require.ErrorContains(t, err, "a stopped run cannot be compared")
	require.Equal(t, want+"among the finished runs: 0 of 11 results differ; no difference", lastLine)
}

func TestRunsOfTheSameProfileArePairedFirst(t *testing.T) {
	under := func(profiles ...string) (all []*result.Result) {
		for _, profile := range profiles {
			r := run("a.yaml", 1, check.Passed, len(profile))
			r.Profile = profile
			all = append(all, r)
		}
		return all
	}
	const same = "results in only one directory: 1\n\nno difference in the results that both directories have"
	rows := []struct {
		name          string
		before, after []*result.Result
		want          string
	}{
		{"fewer profiles", under("3.10", "submitted"), under("submitted"), "^" + same},
		{"more profiles", under("submitted"), under("3.10", "submitted"), "^" + same},
		{"one replaced", under("3.10", "reviewed"), under("reviewed", "submitted"), `(?s)profile +3.10 +submitted\n.*\n1 of 2 results`},
	}
	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			text, _, _, err := diffOf(t, row.before, row.after)
			require.NoError(t, err)
			require.Regexp(t, row.want, text)
		})
	}
}

func TestDifferentSeedsAreNamed(t *testing.T) {
	five, six := twelveSeeds("a.yaml", 5), twelveSeeds("a.yaml", 6)
	text, lastLine, _, err := diffOf(t, five[:1], six[1:2])
	require.NoError(t, err)
	require.Regexp(t, `^a.yaml  seeds 1 and 2\n(?s:.*)\n  seed +1 +2\n`, text)
	require.Equal(t, "a, seeds 1 and 2: passed in both, but the seeds differ, and so do the details", lastLine)

	text, _, equal, err := diffOf(t, five[:1], five[1:2])
	require.NoError(t, err)
	require.True(t, equal)
	require.Equal(t, "no difference, although the seeds differ: 1 in before, 2 in after", text)

	_, err = diff.Folders(io.Discard, directory(t, five[:2]...), directory(t, five[2:]...))
	require.ErrorContains(t, err, "the seeds differ: a.yaml has seed 1 in ")
}
