package report_test

import (
	"bytes"
	"encoding/xml"
	"errors"
	"strings"
	"testing"

	"github.com/jstemmer/go-junit-report/v2/junit"
	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/golden"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/internal/report"
	"github.com/wlmsim/wlmsim/sim/result"
)

// sampleRuns returns three results: one that passed with a note, one that failed, and one that
// timed out. The last has text that every format must escape.
func sampleRuns() []*result.Result {
	return []*result.Result{
		{
			About: "Without a limit for each user, one busy user takes every permit.", File: "scenarios/throttle/username.yaml", Seed: 7, Profile: "reviewed", Verdict: check.Passed,
			SimulatedSeconds: 62.004, WallSeconds: 0.2134, TraceHash: "00000000000000ff",
			Searches: result.Searches{Sent: 1200, Served: 1100, Refused: 90, Failed: 7, GaveUp: 3, Latency: &result.LatencyMS{P50: 24.5, P90: 80, P95: 101.5, P99: 131.25, Max: 210}},
			Loads: map[string]result.Searches{
				"dashboards": {Sent: 1100, Served: 1100, Latency: &result.LatencyMS{P50: 24.5, P90: 80, P95: 101.5, P99: 131.25, Max: 210}},
				"nightly":    {Sent: 100, Refused: 90, Failed: 7, GaveUp: 3},
			},
			Groups: map[string]result.Counters{"analytics": {Completions: 6600, Throttled: 90}, "DEFAULT_WORKLOAD_GROUP": {}},
			Checks: result.Of([]check.Result{
				{Name: "permits_bounded", Verdict: check.Passed},
				{Name: "principal_stays", Verdict: check.ExpectedFailure, Message: "a canary was seen"},
				{Name: "twice", Verdict: check.Passed, Message: "two runs with the same seed differ\n  first\n  other\n"},
			}),
			Repeat: "wlmsim run scenarios/throttle/username.yaml --seed 7 --profile reviewed --twice",
		},
		{
			About: "A rejection in the lag would be counted on the default group.", File: "scenarios/lag/stale.yaml", Seed: 18446744073709551615, Profile: "submitted", Verdict: check.Failed,
			SimulatedSeconds: 20, WallSeconds: 1.5, TraceHash: "0000000000000100", Searches: result.Searches{Sent: 1, Served: 1},
			Checks: result.Of([]check.Result{
				{Name: "permits_bounded", Verdict: check.Passed},
				{Name: "rejection_attribution", Verdict: check.Failed, Message: "a rejection was counted on another group: DEFAULT_WORKLOAD_GROUP on d2"},
				{Name: "expect search two: 429", Verdict: check.Failed, Message: "expectation failed: search two: status is 200, expected 429", Line: 2},
			}),
			Repeat: "wlmsim run scenarios/lag/stale.yaml --seed 18446744073709551615 --profile submitted",
		},
		{
			About: "Odd | <names> ]]> ```", File: "odd|`file\x1b.yaml", Seed: 1, Profile: "reviewed", Verdict: check.Inconclusive,
			WallSeconds: 301,
			Checks:      result.Of([]check.Result{{Name: "run", Verdict: check.Inconclusive, Message: "timeout ]]>\x00\n```\n\x1b[31m"}}),
			Repeat:      "wlmsim run 'odd|`file\x1b.yaml' --seed 1 --profile reviewed",
		},
	}
}

func sampleSourceLine(file string, line int) string {
	if file == "scenarios/lag/stale.yaml" && line == 2 {
		return "  - {at: 2s, search: two, group: late, expect: 429}   # the lag\x1b[0m "
	}
	return ""
}

// Invariants 1 and 2.
func TestGolden(t *testing.T) {
	for _, format := range report.Formats() {
		t.Run(format, func(t *testing.T) {
			var b bytes.Buffer
			require.NoError(t, report.Write(&b, format, sampleRuns(), report.Options{Source: sampleSourceLine}))
			golden.Check(t, "testdata/"+format+".golden", b.String())
		})
	}
}

// A report on several seeds ends with each load's totals over all seeds.
func TestLoadsAreSummedOverSeeds(t *testing.T) {
	first, second := sampleRuns()[0], sampleRuns()[0]
	second.Seed = 8
	second.Loads = map[string]result.Searches{
		"dashboards": {Sent: 900, Served: 899, GaveUp: 1, Latency: &result.LatencyMS{P50: 20, P95: 1500}},
		"nightly":    {Sent: 100, Refused: 100},
	}
	var b bytes.Buffer
	require.NoError(t, report.Write(&b, "text", []*result.Result{first, second}, report.Options{}))
	require.Contains(t, b.String(), `
scenarios/throttle/username.yaml  2 seeds  passed
  load        sent  served  throttled  %    gave up  errors  median            p95
  dashboards  2000  1999    0          0%   1        0       20 ms to 24.5 ms  102 ms to 1.50 s
  nightly     200   0       190        95%  3        7       -                 -
`)
}

// profileRuns returns the results of one file under three profiles, followed by one result of another file.
func profileRuns() []*result.Result {
	run := func(profile string, verdict check.Verdict, throttled uint64, checks ...check.Result) *result.Result {
		commonChecks := []check.Result{{Name: "permits_bounded", Verdict: check.Passed}, {Name: "one_outcome", Verdict: check.Passed}}
		return &result.Result{
			About: "The limit of a new group would have no effect in the lag.", File: "lag.yaml", Seed: 7, Profile: profile, Verdict: verdict, SimulatedSeconds: 13, WallSeconds: 0.1,
			Searches: result.Searches{Sent: 3, Served: 3 - int(throttled), Refused: int(throttled), Latency: &result.LatencyMS{P50: 12.25, P95: 20}},
			Groups:   map[string]result.Counters{"late": {Completions: 4, Throttled: throttled, WouldThrottle: 2 - throttled}, "DEFAULT_WORKLOAD_GROUP": {}},
			Checks:   result.Of(append(commonChecks, checks...)),
			Repeat:   "wlmsim run lag.yaml --seed 7 --profile " + profile,
		}
	}
	// Two expectations have this name. The second appears only under 3.10.
	repeatedCheck := check.Result{Name: "expect search two: 429", Verdict: check.Passed, Line: 4}
	return []*result.Result{
		run("submitted", check.Passed, 2, check.Result{Name: "principal_stays", Verdict: check.ExpectedFailure, Message: "a canary was seen"}, repeatedCheck),
		run("reviewed", check.Passed, 2, check.Result{Name: "principal_stays", Verdict: check.Passed}, repeatedCheck),
		run("3.10", check.Failed, 1, check.Result{Name: "principal_stays", Verdict: check.Passed}, repeatedCheck,
			check.Result{Name: "expect search two: 429", Verdict: check.Failed, Message: "expectation failed: search two: status is 200, expected 429", Line: 2},
			check.Result{Name: "expect <b>|three|</b>", Verdict: check.Passed}),
		sampleRuns()[0],
	}
}

// Invariants 1 and 5.
func TestProfilesSideBySide(t *testing.T) {
	var b bytes.Buffer
	require.NoError(t, report.Write(&b, "text", profileRuns(), report.Options{Source: sampleSourceLine}))
	golden.Check(t, "testdata/side.text.golden", b.String())
}

// Invariant 5: with several seeds, the columns show sums and percentages.
func TestProfilesSideBySideOverManySeeds(t *testing.T) {
	var all []*result.Result
	for _, r := range profileRuns()[:3] {
		for seed := range uint64(3) {
			r := *r
			r.Seed = seed
			if seed == 1 {
				r.Verdict, r.Checks = check.Inconclusive, result.Of([]check.Result{{Name: "run", Verdict: check.Inconclusive, Message: "timeout"}})
			}
			all = append(all, &r)
		}
	}
	var b bytes.Buffer
	require.NoError(t, report.Write(&b, "text", all, report.Options{Source: sampleSourceLine}))
	golden.Check(t, "testdata/side.seeds.golden", b.String())
}

// Invariant 5: a value that is equal under all profiles is not listed as a difference.
func TestIdenticalProfilesReportNoDifferences(t *testing.T) {
	same := []*result.Result{profileRuns()[1], profileRuns()[1]}
	same[1].Profile = "3.10"
	var b bytes.Buffer
	require.NoError(t, report.Write(&b, "text", same, report.Options{}))
	require.Regexp(t, `  passed    passed\n  no differences; identical: the verdict \(passed\) and \d+ other values\n`, b.String())
}

// On a terminal, lines wrap at its width, except for paths and commands. Verdicts other than
// passed are coloured.
func TestTerminalOutputIsWrappedAndColoured(t *testing.T) {
	var b bytes.Buffer
	require.NoError(t, report.Write(&b, "text", append(profileRuns(), sampleRuns()[1]), report.Options{Source: sampleSourceLine, Width: 80, Colour: true}))
	require.NoError(t, report.Write(&b, "text", sampleExplorations()[:1], report.Options{Source: sampleSourceLine, Width: 60}))
	golden.Check(t, "testdata/narrow.text.golden", strings.ReplaceAll(b.String(), "\x1b", "ESC"))
}

// Invariant 4.
func TestEveryFormatEscapesText(t *testing.T) {
	for _, format := range report.Formats() {
		var b bytes.Buffer
		require.NoError(t, report.Write(&b, format, sampleRuns(), report.Options{}))
		require.NotContains(t, b.String(), "\x1b", format)
		require.NotContains(t, b.String(), "\x00", format)
		if format == "junit" {
			var suites junit.Testsuites
			require.NoError(t, xml.Unmarshal(b.Bytes(), &suites))
			require.Equal(t, []int{3, 1, 1}, []int{suites.Tests, suites.Failures, suites.Errors})
		}
	}
}

func TestStoredProfileCannotControlTheTerminal(t *testing.T) {
	runs := sampleRuns()
	runs[0].Profile = "x\x1b[2J"
	var stored, text bytes.Buffer
	require.NoError(t, report.JSON(&stored, runs[:1]))
	read, err := report.Read(&stored)
	require.NoError(t, err)
	require.NoError(t, report.Write(&text, "text", read, report.Options{}))
	require.Contains(t, text.String(), "profile x")
	require.NotContains(t, text.String(), "\x1b")
}

func TestSingleRunHasNoSummaryAndEmptyReportPasses(t *testing.T) {
	var b bytes.Buffer
	require.NoError(t, report.Write(&b, "text", sampleRuns()[:1], report.Options{Source: sampleSourceLine}))
	require.NotContains(t, b.String(), "1 run of 1 file")
	require.Equal(t, check.Passed, report.Verdict(nil))
	b.Reset()
	require.NoError(t, report.Write(&b, "json", nil, report.Options{}))
	require.Equal(t, "{\n  \"format\": 2,\n  \"results\": []\n}\n", b.String())
}

func TestOverallVerdictIsTheWorst(t *testing.T) {
	all := sampleRuns()
	require.Equal(t, check.Failed, report.Verdict(all))
	require.Equal(t, check.Inconclusive, report.Verdict([]*result.Result{all[0], all[2]}))
	require.Equal(t, check.Failed, report.Verdict([]*result.Result{all[1], all[2]}))
	require.Equal(t, check.Passed, report.Verdict(all[:1]))
}

func TestAnUnknownFormatIsNamed(t *testing.T) {
	require.ErrorContains(t, report.Write(&bytes.Buffer{}, "yaml", nil, report.Options{}), `format "yaml": want one of text, json, jsonl, junit, github`)
}

type fullDisk struct{}

func (fullDisk) Write([]byte) (int, error) { return 0, errors.New("no space") }

func TestWriteReturnsWriterError(t *testing.T) {
	for _, format := range report.Formats() {
		require.ErrorContains(t, report.Write(fullDisk{}, format, sampleRuns(), report.Options{}), "no space", format)
	}
}

// Invariant 3.
func TestResultsRoundTripThroughJSON(t *testing.T) {
	for _, written := range [][]*result.Result{sampleRuns(), profileRuns(), sampleExplorations()} {
		var b bytes.Buffer
		require.NoError(t, report.JSON(&b, written))
		results, err := report.Read(bytes.NewReader(b.Bytes()))
		require.NoError(t, err)
		require.Equal(t, written, results)
	}
}

func TestReadReportsInvalidInput(t *testing.T) {
	var b bytes.Buffer
	require.NoError(t, report.JSON(&b, sampleRuns()[:1]))
	whole := b.String()
	for _, c := range []struct{ name, text, want string }{
		{"empty input", "", "EOF"},
		{"no results", "{}", `missing "results" array`},
		{"null", `{"results": null}`, `missing "results" array`},
		{"an unknown member", strings.Replace(whole, `"seed"`, `"sead": 1, "seed"`, 1), "sead"},
		{"a wrong type", strings.Replace(whole, `"seed": 7`, `"seed": "7"`, 1), "seed"},
		{"an unknown verdict", strings.Replace(whole, `"passed"`, `"fine"`, 1), `results[0]: verdict "fine"`},
		{"an empty result", `{"results": [{}]}`, "results[0]: file or repeat is missing"},
		{"a null result", `{"results": [null]}`, "results[0]: file or repeat is missing"},
	} {
		_, err := report.Read(strings.NewReader(c.text))
		require.ErrorContains(t, err, c.want, c.name)
	}
}

// sampleExplorations returns the explorations of a whole cluster under two profiles. The first one failed.
func sampleExplorations() []*result.Result {
	step := func(number int, thread, node, kind, text string) result.Step {
		return result.Step{Number: number, Thread: thread, Node: node, Kind: kind, Text: text}
	}
	message := func(number int, channel string) result.Step {
		return step(number, channel, "", history.Message, channel)
	}
	failed := &result.Result{
		About: "An update <in> a cluster", File: "scenarios/lag/stale.yaml", Profile: "submitted", Seed: 1, Verdict: check.Failed, WallSeconds: 1.5,
		Checks: []result.Check{
			{Name: "permits_bounded", Verdict: check.Passed},
			{Name: "permits_return", Verdict: check.Failed, Message: "node m1 still has a permit", Schedule: "update×2 first", Steps: []result.Step{
				step(1, "first", "m1", "request.sent", "search"),
			}},
			{Name: "never put == 200", Verdict: check.Failed, Message: "forbidden outcome is possible: put == 200, with put 200, rate 0.5", Line: 2, Schedule: "update m1>d1.raft×2"},
		},
		Repeat: "wlmsim explore scenarios/lag/stale.yaml --profile submitted",
		Exploration: &result.Exploration{Schedules: 1200, Drawn: true, Outcomes: []result.Outcome{
			{Observed: result.Observed{{Name: "put", Value: 200}, {Name: "rate", Value: 0.5}}, Schedules: 1100, Forbidden: true, Schedule: "update m1>d1.raft×2", Preemptions: 2, Steps: []result.Step{
				step(1, "update", "", "write.begin", "put_group late"),
				message(2, "m1>d1.raft"), message(3, "m1>d1.raft"), message(4, "d1>m1.raft"), message(5, "m1>d1.raft"),
				step(5, "d1.applier", "d1", "applier.received", "applier.received v7"), step(5, "d1.applier", "d1", "applier.apply", "applier.apply v7"),
				step(6, "m1.applier", "m1", "applier.published", "applier.published v7"),
				step(7, "d1.applier", "d1", "applier.published", "applier.published v7"),
				message(8, "d1>m1.raft"), message(9, "d1>m1.raft"),
				step(10, "m1.applier", "m1", "applier.notified", "applier.notified v7"),
				step(11, "d1.applier", "d1", "applier.notified", "applier.notified v7"),
				message(12, "m1>d1.raft"), step(12, "update", "", "write.end", "→ no answer"),
			}},
			{Observed: result.Observed{{Name: "put", Value: 503}, {Name: "rate", Value: "none"}}, Schedules: 100, Required: true, Schedule: "update"},
		}},
	}
	passed := *failed
	passed.Profile, passed.Verdict, passed.Repeat = "reviewed", check.Passed, "wlmsim explore scenarios/lag/stale.yaml --profile reviewed"
	passed.Checks = []result.Check{{Name: "permits_return", Verdict: check.ExpectedFailure, Message: "node m1 still has a permit", Schedule: "update"}}
	passed.Exploration = &result.Exploration{Schedules: 1890, Complete: true, Outcomes: failed.Exploration.Outcomes[1:]}
	return []*result.Result{failed, &passed}
}

// A schedule is shown step by step, with a column per thread and one line for consecutive
// messages. The registration lag is marked, and its nodes are named if there are several.
func TestExplorations(t *testing.T) {
	for _, format := range []string{"text", "json", "junit"} {
		t.Run(format, func(t *testing.T) {
			var b bytes.Buffer
			require.NoError(t, report.Write(&b, format, sampleExplorations(), report.Options{Source: sampleSourceLine, Verbose: format == "text"}))
			golden.Check(t, "testdata/explored."+format+".golden", b.String())
		})
	}
}
