package report_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/internal/report"
	"github.com/wlmsim/wlmsim/sim/result"
)

func explorationReport(t *testing.T, format string, r *result.Result, o report.Options) string {
	t.Helper()
	var b strings.Builder
	require.NoError(t, report.Write(&b, format, []*result.Result{r}, o))
	return b.String()
}

func TestPassSaysInOneLineWhatWasSearched(t *testing.T) {
	type exploration = result.Exploration
	usual, namedSteps := &result.Within{AtLocks: 2, Anywhere: 1}, &result.Within{}
	rows := []struct {
		want string
		exploration
	}{
		{"5,119 schedules, up to 2 preemptions, timeouts not explored", exploration{Schedules: 5119, Complete: true, Preemptions: new(2), Within: usual}},
		{"9 schedules, up to 2 preemptions, timeouts up to 300ms explored", exploration{Schedules: 9, Complete: true, Preemptions: new(2), Within: usual, Stall: "300ms"}},
		{"80,000 schedules, up to 3 preemptions at named steps, timeouts not explored", exploration{Schedules: 80000, Complete: true, Preemptions: new(3), Within: usual}},
		{"9 schedules, up to 1 preemption at named steps, timeouts not explored", exploration{Schedules: 9, Complete: true, Preemptions: new(1), Within: namedSteps}},
		{"9 schedules, no preemptions, timeouts not explored", exploration{Schedules: 9, Complete: true, Preemptions: new(0), Within: namedSteps}},
		{"9 schedules, all interleavings of named steps, timeouts not explored", exploration{Schedules: 9, Complete: true, Within: usual}},
		{"all 9 schedules, timeouts not explored", exploration{Schedules: 9, Complete: true}},
		{"the only schedule, timeouts not explored", exploration{Schedules: 1, Complete: true}},
		{"stopped after 1 schedule, bound not covered, timeouts not explored", exploration{Schedules: 1, Preemptions: new(2), Within: usual}},
		{"100 schedules sampled with seed 7, timeouts not explored", exploration{Schedules: 100, Drawn: true}},
		{"1 schedule", exploration{Schedules: 1}},
		{"no schedule executed", exploration{}},
	}
	for _, row := range rows {
		t.Run(row.want, func(t *testing.T) {
			width := 80
			if strings.Contains(row.want, "named steps") { // These bounds are not the default, and may wrap at 80.
				width = 90
			}
			r := &result.Result{File: "a.yaml", Profile: "3.10", Seed: 7, Verdict: check.Passed, Exploration: &row.exploration}
			require.Contains(t, explorationReport(t, "text", r, report.Options{Width: width}), "  "+row.want+"\n")
			require.Contains(t, explorationReport(t, "text", r, report.Options{Verbose: true}), "  "+r.Orders()+"\n")
		})
	}
}

func TestOnlyAPassLeavesItsTermsToTheHelp(t *testing.T) {
	const pointer = "run: wlmsim help explore"
	definitions := []string{"A schedule is one order", `"required" marks`, "To explore timeouts", "A schedule lists", `"m1>d1.gossip" or`, `"not applied" means`, "imitates"}
	for _, row := range []struct {
		name    string
		verdict check.Verdict
		verbose bool
		defines bool
	}{
		{"a pass", check.Passed, false, false},
		{"a verbose pass", check.Passed, true, true},
		{"a failure", check.Failed, false, true},
		{"an inconclusive exploration", check.Inconclusive, false, true},
	} {
		t.Run(row.name, func(t *testing.T) {
			r := &result.Result{File: "a.yaml", Profile: "reviewed", Verdict: row.verdict}
			r.Exploration = &result.Exploration{Schedules: 9, Drawn: true, Stall: "300ms", Outcomes: []result.Outcome{
				{Observed: result.Observed{{Name: "a", Value: 429}}, Schedules: 9, Schedule: "a m1>d1.gossip", Required: true},
			}}
			r.Exploration.Searches = []result.ExploredSearch{{Name: "a", Met: []result.Met{{NotApplied: true}}}}
			leak := check.Result{Name: "permits_bounded", Verdict: check.ExpectedFailure, KnownBugs: check.ListOf("a leak")}
			r.Checks = []result.Check{{Result: leak, Schedule: "a m1>d1.gossip"}}

			text := explorationReport(t, "text", r, report.Options{Verbose: row.verbose})
			for _, definition := range definitions {
				require.Equal(t, row.defines, strings.Contains(text, definition), "%s in:\n%s", definition, text)
			}
			require.Equal(t, !row.defines, strings.Contains(text, pointer), text)
		})
	}
}

func TestOnlyTheFirstFailureIsShownStepByStep(t *testing.T) {
	r := sampleExplorations()[0]
	r.Exploration.Outcomes[1].Forbidden = true
	for _, format := range []string{"text", "junit", "github"} {
		t.Run(format, func(t *testing.T) {
			text := explorationReport(t, format, r, report.Options{})
			require.Equal(t, 1, strings.Count(text, "step by step:"), text)
			require.Contains(t, text, "permits_return, step by step:")
			for _, schedule := range []string{"update×2 first", "update m1>d1.raft×2", "update"} {
				require.Contains(t, text, "schedule: "+schedule+"\n")
			}
			require.Contains(t, text, r.Repeat)
			require.Equal(t, 2, strings.Count(explorationReport(t, format, r, report.Options{Verbose: true}), "step by step:"))
		})
	}
	require.Equal(t, 2, strings.Count(report.Steps(r), "step by step:"))
}

func TestKnownBugIsNamedInTheRowOfItsSchedule(t *testing.T) {
	r := &result.Result{File: "a.yaml", Profile: "3.10", Verdict: check.Passed}
	r.Exploration = &result.Exploration{Schedules: 9, Complete: true, Outcomes: []result.Outcome{
		{Observed: result.Observed{{Name: "a", Value: 200}}, Schedules: 5, Schedule: "a b"},
		{Observed: result.Observed{{Name: "a", Value: 429}}, Schedules: 4, Schedule: "b a", Required: true},
	}}
	leak := check.Result{Name: "permits_bounded", Verdict: check.ExpectedFailure, KnownBugs: check.ListOf("a leak")}
	r.Checks = []result.Check{{Result: leak, Schedule: "b a"}}

	require.Contains(t, explorationReport(t, "text", r, report.Options{}), `
  200  │  5          0
  429  │  4          0            required; at least one schedule has a known bug (permits_bounded)
`)
	require.Contains(t, explorationReport(t, "text", r, report.Options{Verbose: true, Width: 80}), `
  429  │  4          0            required; known bug  b a
`)
}

func TestTableOfOutcomesDropsItsDividerToFit(t *testing.T) {
	r := &result.Result{File: "a.yaml", Verdict: check.Passed, Exploration: &result.Exploration{Schedules: 9, Complete: true}}
	outcome := result.Outcome{Schedules: 9}
	for name := range strings.FieldsSeq("a b c d e f g h i j k") {
		outcome.Observed = append(outcome.Observed, result.Value{Name: name, Value: 200})
	}
	r.Exploration.Outcomes = []result.Outcome{outcome}
	require.Contains(t, explorationReport(t, "text", r, report.Options{}), "│")
	require.NotContains(t, narrowText(t, r), "│")
}

func TestFailureShowsASearchThatMetNoLimit(t *testing.T) {
	r := sampleExplorations()[0]
	none := result.Met{Description: "no group"}
	limited := result.Met{NodeLimit: 1, Description: "g: 1 per node"}
	r.Exploration.Searches = []result.ExploredSearch{{Name: "a", Met: []result.Met{limited, none}}}
	require.NotContains(t, explorationReport(t, "text", r, report.Options{}), "no group")
	r.Exploration.Searches = append(r.Exploration.Searches, result.ExploredSearch{Name: "b", Met: []result.Met{none}})
	require.Regexp(t, `"b" +no group`, explorationReport(t, "text", r, report.Options{}))
}
