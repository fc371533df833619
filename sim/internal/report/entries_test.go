package report_test

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/internal/campaign"
	"github.com/wlmsim/wlmsim/sim/internal/report"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// drawnRuns returns a run for each time that was drawn from 0s..10s. Marks can follow a time: ! and # each fail
// an expectation, ? makes the first inconclusive, and - means that the fault had no effect.
func drawnRuns(times string) (runs []*result.Result) {
	for i, word := range strings.Fields(times) {
		at := strings.TrimRight(word, "!#?-")
		r := &result.Result{
			File: "f.yaml", Profile: "3.10", Seed: uint64(i), Verdict: check.Passed, SimulatedSeconds: 1,
			Repeat:    fmt.Sprint("wlmsim run f.yaml --seed ", i),
			Drawn:     []string{"steps.boom.at=" + at, "steps.boom.crash=" + []string{"d1", "leader"}[i%2]},
			DrawnFrom: map[string]scenario.Range{"steps.boom.at": {Max: scenario.Duration(10 * time.Second)}},
		}
		for _, mark := range word[len(at):] {
			switch mark {
			case '!':
				addCheck(r, "expect long == 200", check.Failed)
			case '#':
				addCheck(r, "expect short == 200", check.Failed)
			case '?':
				addCheck(r, "expect long == 200", check.Inconclusive)
			case '-':
				r.Notes = []result.Warning{{Subject: "no effect: steps.boom"}}
			}
		}
		runs = append(runs, r)
	}
	return runs
}

func addCheck(r *result.Result, name string, verdict check.Verdict) {
	message := fmt.Sprintf("%s in run %d", name, r.Seed)
	r.Checks = append(r.Checks, result.Check{Name: name, Verdict: verdict, Message: message})
	if verdict == check.Failed || verdict == check.Inconclusive {
		r.Verdict = verdict
	}
}

func textOfRuns(t *testing.T, runs []*result.Result, o report.Options) string {
	var b strings.Builder
	require.NoError(t, report.Write(&b, "text", runs, o))
	return b.String()
}

func TestSummaryCountsDraws(t *testing.T) {
	for _, row := range []struct{ name, times, want string }{
		{"window", "2s! 3s 4s! 2.5s! 3.5s? 3s! 3s! " + strings.Repeat("9s ", 20), "steps.boom.at: 5 of 6 in 2s..4s"},
		{"lag that misses its update", "2s! 3s! 3s- 3s! 3s! 4s! " + strings.Repeat("9s- ", 20), "steps.boom.at: 5 of 5 in 2s..4s"},
		{"another cause", "2s! 3s! 3s! 4s! 9.5s!- " + strings.Repeat("9s ", 20), "4 of 4 in 2s..4s; 1 more where this fault had no effect"},
		{"failures lack the fault", "2s!- 3s!- 3s!- 4s!- " + strings.Repeat("9s ", 20), "4 in 2s..4s, where this fault had no effect"},
		{"bystander with little effect", strings.Repeat("1s!- 2s- 5s! 8s- 9s!- ", 10), "no clear window in steps.boom.at"},
		{"span by chance", "9s 2s! 3s 1s 4s! 2.5s!", "no clear window in steps.boom.at"},
		{"few failures", "9s! 2s! 3s", "seed 1: steps.boom.at=2s, steps.boom.crash=leader"},
		{"nodes", "9s 2s! 3s 4s!", "steps.boom.crash: d1 0 of 2, leader 2 of 2"},
		{"failure without the fault", "9s 2s! 3s!-", "d1 0 of 1, leader 1 of 1; 1 more where this fault had no effect"},
		{"time without effect", "1s 5s- 2s 9s-", "0 of 2 in 0s..10s; the widest untried gap is 8s, from 2s to 10s"},
		{"node without effect", "1s 5s- 2s 9s-", "d1 0 of 2, leader not tried"},
		{"no effect at all", "1s- 5s-", "nothing in 0s..10s was tried"},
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
		r.Notes = append(r.Notes, result.Warning{Line: 7, Subject: "no effect: steps.3", Message: "d2 was down"})
		if i < 5 {
			r.Notes = append(r.Notes, result.Warning{Line: 6, Subject: "no effect: steps.boom", Message: "d1 was down"})
		}
	}
	for _, brief := range []bool{false, true} {
		text := textOfRuns(t, runs, report.Options{Brief: brief})
		require.Contains(t, text, "\n\nf.yaml:6: note: d1 was down (in 5 of 12 runs)\n\n13 runs of 1 file")
		require.Equal(t, 1, strings.Count(text, "d1 was down"), text)
		require.Equal(t, 1, strings.Count(text, "d2 was down"), text)
		require.Equal(t, 1, strings.Count(text, "this fault never took effect"))
		require.Contains(t, text, "steps.3: this fault never took effect\n")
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

func TestEachFailureHasItsOwnWindow(t *testing.T) {
	runs := drawnRuns("1s! 1.2s! 1.4s! 1.6s! 8s# 8.2s# 8.4s# 8.6s# " + strings.Repeat("5s ", 12))
	for _, brief := range []bool{false, true} {
		require.Contains(t, textOfRuns(t, runs, report.Options{Brief: brief}), `  20 runs: 8 failed, 12 passed

  4 of 20 runs: seeds 0, 1, 2, 3
  failed       expect long == 200 in run 0
  drawn        steps.boom.at: 4 of 4 in 1s..1.6s
  drawn        steps.boom.crash: d1 2 of 10, leader 2 of 10
  repeat       wlmsim run f.yaml --seed 0

  4 of 20 runs: seeds 4, 5, 6, 7
  failed       expect short == 200 in run 4
  drawn        steps.boom.at: 4 of 4 in 8s..8.6s
  drawn        steps.boom.crash: d1 2 of 10, leader 2 of 10
  repeat       wlmsim run f.yaml --seed 4

`)
	}
}

func TestEntriesReplaceRunsAboveTenSeeds(t *testing.T) {
	for _, row := range []struct {
		name    string
		seeds   int
		options report.Options
		replays int
	}{
		{"one run has no entry", 1, report.Options{}, 1},
		{"ten runs and their entry", 10, report.Options{}, 11},
		{"eleven runs", 11, report.Options{}, 1},
		{"merged", 11, report.Options{Brief: true}, 1},
		{"verbose", 11, report.Options{Verbose: true}, 12},
	} {
		t.Run(row.name, func(t *testing.T) {
			text := textOfRuns(t, drawnRuns(strings.Repeat("1s! ", row.seeds)), row.options)
			require.Equal(t, row.replays, strings.Count(text, "wlmsim run"), text)
		})
	}
}

func TestRunThatDidNotFinishIsNeverFolded(t *testing.T) {
	for _, row := range []struct {
		name string
		stop func(*result.Result)
	}{
		{"crash", func(r *result.Result) { addCheck(r, campaign.ProcessCheck, check.Failed) }},
		{"timeout", func(r *result.Result) { addCheck(r, campaign.ProcessCheck, check.Inconclusive) }},
		{"stopped", func(r *result.Result) { r.Incomplete, r.Verdict = true, check.Inconclusive }},
	} {
		t.Run(row.name, func(t *testing.T) {
			runs := drawnRuns(strings.Repeat("1s ", 20))
			row.stop(runs[14])
			row.stop(runs[17])
			for _, brief := range []bool{false, true} {
				text := textOfRuns(t, runs, report.Options{Brief: brief})
				require.Contains(t, text, "--seed 14")
				require.Contains(t, text, "--seed 17")
			}
		})
	}
}

func TestProfilesShareNoEntry(t *testing.T) {
	runs := drawnRuns(strings.Repeat("1s! ", 13) + strings.Repeat("1s ", 9))
	for _, r := range runs[11:] {
		r.Profile = "reviewed"
	}
	text := textOfRuns(t, runs, report.Options{})
	require.Contains(t, text, "  11 of 11 runs under 3.10\n")
	require.Contains(t, text, "  2 of 11 runs under reviewed: seeds 11, 12\n")
}

func TestExpectationGetsEntryIfNoSeedCheckedIt(t *testing.T) {
	runs := drawnRuns("1s 2s")
	addCheck(runs[0], "expect never", check.NotChecked)
	addCheck(runs[1], "expect never", check.NotChecked)
	addCheck(runs[0], "expect once", check.NotChecked)
	addCheck(runs[1], "expect once", check.Passed)
	text := textOfRuns(t, runs, report.Options{})
	require.Contains(t, text, `no seed checked "expect never"`)
	require.NotContains(t, text, `no seed checked "expect once"`)
	require.Contains(t, text, "0 of 1 in 0s..10s", "a run that checked nothing has tried nothing")
}

func TestCrashedRunsHaveAWindow(t *testing.T) {
	runs := drawnRuns("2s 3s 3s 4s " + strings.Repeat("9s ", 20))
	for _, r := range runs[:4] {
		addCheck(r, campaign.ProcessCheck, check.Failed)
		r.DrawnFrom, r.SimulatedSeconds = nil, 0
	}
	require.Contains(t, textOfRuns(t, runs, report.Options{}), "steps.boom.at: 4 of 4 in 2s..4s\n")
}

func TestEachSymptomHasItsOwnEntry(t *testing.T) {
	runs := drawnRuns("1s! 2s! 3s! 4s! " + strings.Repeat("9s ", 8))
	for i, r := range runs[:4] {
		r.Checks[0].Symptom = []string{"status 429", "status 503"}[i%2]
		r.Checks[0].Found = []string{"429", fmt.Sprint(i)}[i%2]
	}
	for _, brief := range []bool{false, true} {
		text := textOfRuns(t, runs, report.Options{Brief: brief})
		require.Contains(t, text, "  2 of 12 runs (status 429): seeds 0, 2\n  failed       expect long == 200 in run 0\n")
		require.Contains(t, text,
			"  2 of 12 runs (status 503): seeds 1, 3\n  failed       expect long == 200 in run 1 (in seed 1; the values vary)\n")
	}
}

func TestKnownBugStandsInTheFailureWithTheSameRuns(t *testing.T) {
	for _, row := range []struct {
		name             string
		withBug, replays int
	}{
		{"same runs", 4, 1},
		{"fewer runs", 3, 2},
		{"more runs", 5, 2},
	} {
		t.Run(row.name, func(t *testing.T) {
			runs := drawnRuns("1s! 2s! 3s! 4s! " + strings.Repeat("9s ", 8))
			for _, r := range runs[:row.withBug] {
				addCheck(r, "permits_bounded", check.ExpectedFailure)
				r.Checks[len(r.Checks)-1].KnownBugs = check.ListOf("an owner forgets")
			}
			text := textOfRuns(t, runs, report.Options{})
			require.Equal(t, 1, strings.Count(text, "  known bug: an owner forgets (an expected failure of invariant permits_bounded)\n"), text)
			require.Equal(t, row.replays, strings.Count(text, "wlmsim run"), text)
		})
	}
}

func TestInterruptIsNoFinding(t *testing.T) {
	for _, row := range []struct {
		name, lastRun, symptom string
		headings               []string
	}{
		{"interrupt", "5s", "interrupted", []string{"2 of 12 runs"}},
		{"interrupt after a failure", "5s!", "interrupted", []string{"3 of 13 runs"}},
		{"timeout", "5s", "", []string{"2 of 13 runs", "1 of 13 runs"}},
	} {
		t.Run(row.name, func(t *testing.T) {
			runs := drawnRuns("1s! 2s! " + strings.Repeat("9s ", 10) + row.lastRun)
			stopped := runs[12]
			stopped.Incomplete = true
			stopped.Add(result.Check{Name: campaign.ProcessCheck, Verdict: check.Inconclusive, Symptom: row.symptom})
			text := textOfRuns(t, runs, report.Options{})
			require.Equal(t, row.headings, regexp.MustCompile(`\d+ of \d+ runs`).FindAllString(text, -1), text)
			require.Contains(t, text, "--seed 12", "the stopped run is listed")
		})
	}
}
