package report_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/internal/report"
	"github.com/wlmsim/wlmsim/sim/result"
)

// A simulated run and one on real nodes stand side by side, and what failed is below.
func TestARealRunStandsBesideTheSimulatedOne(t *testing.T) {
	one := func(profile, b string, verdict check.Verdict, served int) *result.Result {
		r := &result.Result{File: "lag.yaml", Profile: profile, WallSeconds: 1, Repeat: "wlmsim run lag.yaml", Loads: map[string]result.Searches{
			"busy": {Sent: 10, Served: served, Refused: 10 - served, Latency: &result.LatencyMS{Mean: 21, P50: 20, P90: 25, P95: 20 + float64(served), P99: 40, Max: 50}},
		}}
		r.Add(result.Of([]check.Result{{Name: "expect a == 1 and b == 2", Verdict: verdict, Line: 3, Values: check.ListOf("1", b)}})...)
		return r
	}
	var text strings.Builder
	require.NoError(t, report.Beside(&text, one("3.10", "2", check.Passed, 10), one("OpenSearch 3.9.0", "3", check.Failed, 8), report.Options{}))
	before, after, _ := strings.Cut(text.String(), "\n\nfailed ")
	require.Equal(t, `failed       lag.yaml  simulated in 1s  on OpenSearch 3.9.0 in 1s
  expectation        simulated  real
  a == 1 and b == 2  1, 2       1, 3 failed

  load busy               simulated  real
  sent                    10         10
  served                  10         8
  throttled               0          2
  throttled %             0%         20%
  429s, other or unknown  0          2
  median                  20 ms      20 ms
  p90                     25 ms      25 ms
  p95                     30 ms      28 ms
  p99                     40 ms      40 ms
  mean                    21 ms      21 ms
  max                     50 ms      50 ms`, before)
	require.Contains(t, after, "OpenSearch 3.9.0")
}

func TestSummaryCountsRealRunsApart(t *testing.T) {
	run := func(file, profile string, verdict check.Verdict) *result.Result {
		r := &result.Result{File: file, Profile: profile, Verdict: check.Passed}
		r.Add(result.Of([]check.Result{{Name: "limit_holds", Verdict: verdict}})...)
		return r
	}
	require.Equal(t, "2 real runs of 2 files: 1 passed, 0 failed, 1 inconclusive; 2 simulated runs: 2 passed, 0 failed, 0 inconclusive",
		report.Summary([]*result.Result{
			run("a.yaml", "3.10", check.ExpectedFailure), run("a.yaml", "OpenSearch 3.10.1", check.Inconclusive),
			run("b.yaml", "3.10", check.Passed), run("b.yaml", "OpenSearch 3.10.1", check.Passed),
		}))
}

func TestWaitsOfARealLoadAreUnknown(t *testing.T) {
	simulated := &result.Result{Profile: "3.11", Verdict: check.Passed, Loads: map[string]result.Searches{
		"busy": {Sent: 3, Served: 3, Queued: 2, Wait: &result.LatencyMS{P50: 20}},
	}}
	real := &result.Result{Profile: "OpenSearch 3.11.0", Verdict: check.Passed, Loads: map[string]result.Searches{
		"busy": {Sent: 3, Served: 3},
	}}
	var beside, github strings.Builder
	require.NoError(t, report.Beside(&beside, simulated, real, report.Options{}))
	require.NoError(t, report.Write(&github, "github", []*result.Result{simulated, real}, report.Options{}))
	for _, text := range []string{beside.String(), github.String()} {
		require.Regexp(t, `queued +2 +unknown\n`, text)
		require.Regexp(t, `median wait +20 ms +unknown\n`, text)
	}
}
