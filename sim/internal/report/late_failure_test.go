package report_test

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/internal/report"
	"github.com/wlmsim/wlmsim/sim/result"
)

// reportOfSeeds writes a report of one run for each check.
func reportOfSeeds(t *testing.T, format string, checks []check.Result) string {
	var results []*result.Result
	for seed, c := range checks {
		r := &result.Result{File: "a.yaml", Profile: "3.10", Seed: uint64(seed), Repeat: fmt.Sprint("wlmsim run --seed ", seed)}
		r.Add(result.Check{Result: c})
		results = append(results, r)
	}
	var out strings.Builder
	require.NoError(t, report.Write(&out, format, results, report.Options{}))
	return out.String()
}

func TestGitHubAnnotatesEachProblemBeforeItRepeatsOne(t *testing.T) {
	often := check.Result{Name: "often", Verdict: check.Failed}
	text := reportOfSeeds(t, "github", []check.Result{
		{Name: "unsure", Verdict: check.Inconclusive}, often, often, often, {Name: "late", Verdict: check.Failed},
	})
	var titles []string
	for _, match := range regexp.MustCompile(`title=(\w+)::`).FindAllStringSubmatch(text, -1) {
		titles = append(titles, match[1])
	}
	require.Equal(t, []string{"often", "late", "unsure", "often", "often"}, titles)
}

func TestMarkdownListsTheWorstVerdictFirst(t *testing.T) {
	text := reportOfSeeds(t, "markdown", []check.Result{
		{Name: "x", Verdict: check.Passed}, {Name: "x", Verdict: check.Inconclusive}, {Name: "x", Verdict: check.Failed},
	})
	require.Regexp(t, `(?s)\n\| failed .*\n\| inconclusive .*\n\| passed .*\n## failed: .*\n## inconclusive: `, text)
}

func TestLoadsAreSummedAlthoughTheFirstSeedHasNone(t *testing.T) {
	results := []*result.Result{{File: "a.yaml", Profile: "3.10", Seed: 1, Verdict: check.Inconclusive}}
	for seed := range uint64(11) {
		loads := map[string]result.Searches{"web": {Sent: 21, Served: 21}}
		results = append(results, &result.Result{File: "a.yaml", Profile: "3.10", Seed: 2 + seed, Verdict: check.Passed, Loads: loads})
	}
	for _, brief := range []bool{false, true} {
		var out strings.Builder
		require.NoError(t, report.Write(&out, "text", results, report.Options{Brief: brief}))
		require.Regexp(t, `web +231 `, out.String(), "brief: %v", brief)
	}
}
