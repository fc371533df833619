package report_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/columns"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/internal/report"
	"github.com/wlmsim/wlmsim/sim/result"
)

// narrowText returns the report for a terminal of 80 columns, and requires that it fits.
func narrowText(t *testing.T, results ...*result.Result) string {
	t.Helper()
	var b strings.Builder
	require.NoError(t, report.Write(&b, "text", results, report.Options{Width: 80}))
	for line := range strings.SplitSeq(b.String(), "\n") {
		require.LessOrEqual(t, columns.Width(line), 80, b.String())
	}
	return b.String()
}

// withPeriods returns a run of one load that has the same searches between any two of some times.
func withPeriods(s result.Searches, times ...float64) *result.Result {
	r := &result.Result{File: "a.yaml", Verdict: check.Passed, Searches: s, Timeline: &result.Timeline{}}
	r.Loads = map[string]result.Searches{"checkout": s}
	for i, to := range times[1:] {
		period := result.Period{From: times[i], To: to, Description: "crash of d1", Searches: s, Loads: r.Loads}
		r.Timeline.Periods = append(r.Timeline.Periods, period)
	}
	return r
}

func TestShortenedDescriptionIsExplainedOnlyIfThereIsOne(t *testing.T) {
	const footnote = `("..." shortens a description`
	r := withPeriods(result.Searches{Sent: 1, Served: 1}, 0, 1, 2)
	r.Verdict = check.Failed
	require.NotContains(t, narrowText(t, r), footnote)
	r.Timeline.Periods[1].Brief = "ongoing: partition ..."
	require.Contains(t, narrowText(t, r), footnote)
}

func TestPassPointsToTheHelpInsteadOfDefiningItsTimeline(t *testing.T) {
	const definition, pointer = "(Each row counts", "run: wlmsim help run)"
	r := withPeriods(result.Searches{Sent: 1, Served: 1}, 0, 1, 2)
	r.Timeline.Periods[1].Brief = "ongoing: partition ..."
	text := narrowText(t, r)
	require.Contains(t, text, pointer)
	require.Equal(t, 1, strings.Count(text, "\n  ("), text)

	var verbose strings.Builder
	require.NoError(t, report.Write(&verbose, "text", []*result.Result{r}, report.Options{Verbose: true}))
	r.Verdict = check.Failed
	for _, text := range []string{verbose.String(), narrowText(t, r)} {
		require.Contains(t, text, definition)
		require.NotContains(t, text, pointer)
	}
}

func TestLongDescriptionFollowsItsPeriod(t *testing.T) {
	r := withPeriods(result.Searches{Sent: 1, Served: 1}, 0, 1, 2)
	r.Timeline.Periods[1].Description = strings.Repeat("crash of d1; ", 8) + "the last"
	require.Regexp(t, `\n  1s..2s +crash of d1; .*\n {10}\S.* the last\n +1 +1\b`, narrowText(t, r))
}

func TestHeadlineThatCountsSearchStepsIsExplained(t *testing.T) {
	r := withPeriods(result.Searches{Sent: 5, Served: 5}, 0, 1)
	require.NotContains(t, narrowText(t, r), "also counts")
	r.Searches = result.Searches{Sent: 7, Served: 7}
	require.Contains(t, narrowText(t, r), "includes 2 searches that the file's steps sent")
}

func TestPeriodsAreRoundedButNeverEmpty(t *testing.T) {
	text := narrowText(t, withPeriods(result.Searches{Sent: 1, Served: 1}, 0, 0.125, 1.25, 42.988, 50.01, 50.03, 60.054))
	for _, label := range []string{"0s..125ms", "125ms..1.25s", "1.25s..43s", "43s..50.01s", "50.01s..50.03s", "50.03s..1m"} {
		require.Contains(t, text, "\n  "+label+" ")
	}
}

func TestTableOfManyOutcomesGivesUpTheMedianFirst(t *testing.T) {
	s := result.Searches{
		Sent: 1000, Served: 900, Partial: 5, Refused: 60, GaveUp: 20, Failed: 20,
		Latency: &result.LatencyMS{P50: 20.5, P95: 30.5, Max: 33000},
	}
	text := narrowText(t, withPeriods(s, 0, 10, 20))
	require.Equal(t, 3, strings.Count(text, "30.5 ms  33.0 s"), text)
	require.NotContains(t, text, "median")
}

func TestTextMergesShortPeriodsAndShowsASlowError(t *testing.T) {
	s := result.Searches{Sent: 2, Failed: 2, ErrorCauses: result.ErrorCauses{Status503: 2}, SlowestErrorMS: 33000}
	r := withPeriods(s, 0, 5, 5.002, 10)
	r.Timeline.ShownPeriods = withPeriods(s, 0, 5, 10).Timeline.Periods
	text := narrowText(t, r)
	require.Contains(t, text, "\n  5s..10s ")
	require.Contains(t, text, "errors of load \"checkout\", by cause: 2 status 503; the slowest took 33.0 s\n")
}

func TestExplanationsOfAnEarlierReleaseAreShownByPeriod(t *testing.T) {
	r := withPeriods(result.Searches{Sent: 2, Refused: 2}, 0, 5, 10)
	for i := range r.Timeline.Periods {
		r.Timeline.Periods[i].FullBuckets = []result.FullBucket{{Group: "shop", Throttled: 1, Description: "shop was full"}}
	}
	require.Contains(t, narrowText(t, r), "  period 0s..5s   1 search got 429: shop was full\n  period 5s..10s  1 search got 429: shop was full\n")
}

func TestCausesAreListedByTheirFirst429(t *testing.T) {
	r := withPeriods(result.Searches{Sent: 9, Refused: 9}, 0, 8, 30.2)
	r.Timeline.Explanations = []result.Explanation{
		{From: 0, To: 30.2, First: new(8.012), Last: new(8.912), Throttled: 8, After: "crash of c1", Description: "b"},
		{From: 0, To: 8, First: new(0.0), Last: new(0.0), Throttled: 1, Description: "a"},
	}
	require.Contains(t, narrowText(t, r), "  0s            1 search got 429: a\n  8.01s..8.91s  8 searches got 429 after crash of c1: b\n")
}

func TestRareCausesAreOnlyCounted(t *testing.T) {
	r := withPeriods(result.Searches{Sent: 55, Refused: 55}, 0, 5, 10)
	for n := 10; n > 0; n-- {
		r.Timeline.Explanations = append(r.Timeline.Explanations, result.Explanation{To: 10, Throttled: n, Description: "full"})
	}
	require.Contains(t, narrowText(t, r), "  period 0s..10s  3 searches got 429: full\n  and 3 more searches got 429 for 2 other reasons; --verbose shows all\n")
}

func TestCampaignOmitsTheNotesOfSingleRuns(t *testing.T) {
	r := withPeriods(result.Searches{Sent: 1, Served: 1}, 0, 1)
	r.Notes = []result.Warning{{Message: "c1 lagged", PerRun: true}}
	require.NotContains(t, narrowText(t, r, r), "c1 lagged")
	require.Contains(t, narrowText(t, r), "c1 lagged")
}

func TestTimelineOfLongNamesWithRetriesFits(t *testing.T) {
	s := result.Searches{
		Sent: 100, Served: 80, Refused: 10, Failed: 10, Retried429: 2,
		Latency: &result.LatencyMS{P50: 20.5, P95: 30.5, Max: 33000},
	}
	r := withPeriods(s, 0, 17, 20.2)
	r.Loads["product_search"] = s
	require.Contains(t, narrowText(t, r), "2 backoffs after a 429")
}

func TestNotesAndWarningsFitTheTerminal(t *testing.T) {
	r := withPeriods(result.Searches{Sent: 1, Served: 1}, 0, 1)
	r.Notes = []result.Warning{{Line: 3, Message: strings.Repeat("word ", 40) + "end"}}
	r.Warnings = r.Notes
	text := narrowText(t, r)
	require.Contains(t, text, "\na.yaml:3: note: word")
	require.Equal(t, 80, strings.Count(text, "word"))
}

// compared returns a run with a limit, whose expectation found a value.
func compared(limit int, seed uint64, found string, verdict check.Verdict) *result.Result {
	r := &result.Result{File: "a.yaml", Seed: seed, Compared: []string{fmt.Sprint("groups.g.node_limit=", limit)}}
	name := "expect load.app.during(down).latency.p95 < 1s"
	r.Add(result.Check{Name: name, Line: 1, Verdict: verdict, Found: found})
	return r
}

func TestComparisonHasTheRangeOfAnExpectationOverSeeds(t *testing.T) {
	tables := report.Comparisons([]*result.Result{
		compared(1, 1, "1.2s", check.Failed), compared(1, 2, "900ms", check.Passed),
		compared(2, 1, "80ms", check.Passed), compared(2, 2, "100ms", check.Passed),
	})
	require.Equal(t, []string{"900ms to 1.2s, 1 failed", "80ms to 100ms"}, tables[0].Rows[2][1:])
}

func TestWideComparisonContinuesBelow(t *testing.T) {
	var all []*result.Result
	for limit := 1; limit <= 9; limit++ {
		all = append(all, compared(limit, 1, fmt.Sprint(limit, "00ms"), check.Passed))
	}
	text := narrowText(t, all...)
	for limit := 1; limit <= 9; limit++ {
		require.Contains(t, text, fmt.Sprint(" ", limit, "00ms"))
	}
}

func TestJSONDifferencesKeepVerdictsAndTheDigitsOfLatencies(t *testing.T) {
	differences := func(results ...*result.Result) map[string]map[string]string {
		var b strings.Builder
		require.NoError(t, report.JSON(&b, results))
		var document struct {
			Differences []struct {
				What  string
				Under map[string]string
			}
		}
		require.NoError(t, json.Unmarshal([]byte(b.String()), &document))
		byName := map[string]map[string]string{}
		for _, d := range document.Differences {
			byName[d.What] = d.Under
		}
		return byName
	}
	slow, fast := compared(1, 1, "1.2s", check.Failed), compared(2, 1, "80ms", check.Passed)
	require.Empty(t, differences(compared(1, 1, "900ms", check.Passed), fast))

	slow.Searches = result.Searches{Sent: 1, Served: 1, Latency: &result.LatencyMS{P95: 12420}}
	fast.Searches = result.Searches{Sent: 1, Served: 1, Latency: &result.LatencyMS{P95: 216.6}}
	got := differences(slow, fast)
	require.Equal(t, map[string]string{"node_limit=1": "failed", "node_limit=2": "passed"}, got[slow.Checks[0].Name])
	require.Equal(t, map[string]string{"node_limit=1": "12.42 s", "node_limit=2": "216.6 ms"}, got["latency p95"])
}

func TestBackoffsAreNamedRetriesInJSONDifferences(t *testing.T) {
	a := withPeriods(result.Searches{Sent: 1, Served: 1, Retried429: 1}, 0, 1)
	b := withPeriods(result.Searches{Sent: 1, Served: 1, Retried429: 2}, 0, 1)
	a.Profile, b.Profile = "reviewed", "3.10"
	var text strings.Builder
	require.NoError(t, report.Write(&text, "json", []*result.Result{a, b}, report.Options{}))
	require.Contains(t, text.String(), `"what": "429s retried"`)
	require.NotContains(t, text.String(), "backoffs")
}
