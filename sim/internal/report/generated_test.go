package report_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/internal/report"
	"github.com/wlmsim/wlmsim/sim/result"
)

const someBuild = "wlmsim 9.9.9, commit abc1234"

// failedCluster returns the result of a generated cluster with a load, a note, a known bug and five failures.
func failedCluster(seed uint64) *result.Result {
	r := &result.Result{
		File: "cluster.yaml", Seed: seed, Profile: "3.10", Generated: true, Build: someBuild,
		Repeat:   "wlmsim run cluster.yaml",
		Loads:    map[string]result.Searches{"background": {Sent: 1, Served: 1}},
		Notes:    []result.Warning{{Message: "a remark"}},
		StepRows: []result.StepRow{{At: new(1.0), Action: "search s1", Results: []string{"503"}, FirstFailure: true}},
	}
	r.Add(result.Check{
		Name: "permits_bounded", Verdict: check.ExpectedFailure, KnownBugs: check.ListOf("a leak"), Message: "known bug: a leak",
	})
	for second := 5; second > 0; second-- {
		r.Add(result.Check{
			Name: "expect x", Kind: check.Expect, Verdict: check.Failed, Message: fmt.Sprintf("unmet at %ds", second),
			At: check.Time{Elapsed: time.Duration(second) * time.Second, Valid: true},
		})
	}
	return r
}

func reportOf(t *testing.T, format string, o report.Options, results ...*result.Result) string {
	var b strings.Builder
	require.NoError(t, report.Write(&b, format, results, o))
	return b.String()
}

func TestGeneratedFailureHasOnlyItsFailureStepsAndCommand(t *testing.T) {
	r := failedCluster(2)
	require.Equal(t, `failed       cluster.yaml  seed 2  profile 3.10  in 0s
  failed       unmet at 1s
  failed       unmet at 2s
  failed       unmet at 3s
  ... 2 other checks; --verbose shows all
  at  step       result
  1s  search s1  503
  repeat       wlmsim run cluster.yaml
  build        wlmsim 9.9.9, commit abc1234
`, reportOf(t, "text", report.Options{}, r))

	for _, whole := range []string{reportOf(t, "text", report.Options{Verbose: true}, r), reportOf(t, "json", report.Options{}, r)} {
		for _, rest := range []string{"background", "a remark", "a leak", "unmet at 5s", "search s1"} {
			require.Contains(t, whole, rest)
		}
	}
}

func TestReportWithFailuresNamesItsBuildOnce(t *testing.T) {
	for _, format := range []string{"text", "junit", "github", "markdown"} {
		require.Equal(t, 1, strings.Count(reportOf(t, format, report.Options{}, failedCluster(2), failedCluster(4)), someBuild), format)
	}
}
