package report

import (
	"fmt"
	"io"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/wlmsim/wlmsim/internal/english"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/internal/report/triage"
	"github.com/wlmsim/wlmsim/sim/result"
)

// Source is a function that returns the text of one line of a scenario file, without the line break.
// Lines are counted from 1. It returns "" if the line is unknown.
type Source func(file string, line int) string

// Options controls the appearance of a report. The zero value suits output to a file or a pipe.
type Options struct {
	// Source supplies the scenario line that is quoted below a failed check. If it is nil, no lines
	// are quoted.
	Source Source
	// Width is the terminal's width in characters. If it is 0, tables, footnotes and long
	// explanations use a default width, and other prose is not wrapped.
	Width int
	// Colour highlights the words failed, forbidden and inconclusive with ANSI colours.
	Colour bool
	// Verbose makes the text report show every run in full, including the values that each passed
	// expectation found. For [Sizing], it shows the table and the details of a brief answer.
	Verbose bool
	// Brief shortens the text report of more than ten results. Each file gets one line, and a summary of the
	// distinct failures among its seeds. Each run that did not pass gets one line too, unless its file ran with
	// more than ten seeds and that summary covers the run.
	Brief bool
	// OmitStatic leaves out of the text report the warnings that were found by reading the scenario,
	// before it ran. It is for callers that have already printed them.
	OmitStatic bool
	// FailOnWarning makes the JUnit report show a result that passed with warnings as an error.
	FailOnWarning bool
}

// Formats returns the formats of [Write], the default first.
func Formats() []string { return []string{"text", "json", "jsonl", "junit", "github"} }

// CheckFormat returns an error unless [Write] accepts the name.
func CheckFormat(name string) error {
	if !slices.Contains(Formats(), name) && name != markdown {
		return fmt.Errorf("format %q: want one of %s", name, strings.Join(Formats(), ", "))
	}
	return nil
}

// Write writes results in one of the [Formats]. It fails if the format is unknown, or if writing to w
// fails.
func Write(w io.Writer, format string, results []*result.Result, o Options) error {
	if len(results) > 1 && !o.Verbose && (format == "text" || format == "github" || format == markdown) {
		results = withoutPerRunNotes(results)
	}
	switch format {
	case "text":
		if err := writeText(w, results, o); err != nil {
			return err
		}
		return writeBuilds(w, results, o)
	case "json":
		return JSON(w, results)
	case "jsonl":
		return writeLines(w, results)
	case "junit":
		return writeJUnit(w, results, o)
	case markdown:
		return writeMarkdown(w, results, o.Source)
	case "github":
		return writeGitHub(w, results, o)
	}
	return CheckFormat(format)
}

// Verdict returns the worst verdict among the results, or [check.Passed] if there are no results.
func Verdict(results []*result.Result) check.Verdict {
	verdict := check.Passed
	for _, r := range results {
		verdict = check.Worst(verdict, r.Verdict)
	}
	return verdict
}

// worstFirst returns a copy of the results, sorted by verdict. Those with the same verdict keep their order.
func worstFirst(results []*result.Result) []*result.Result {
	byVerdict := func(a, b *result.Result) int { return triage.CompareVerdicts(a.Verdict, b.Verdict) }
	return slices.SortedStableFunc(slices.Values(results), byVerdict)
}

// Summary returns one line that counts results by verdict, such as "3 runs of 1 file: 2 passed, 1
// failed, 0 inconclusive". If there are runs on real nodes, the line is about those, and ends with the verdicts of the
// simulated runs.
func Summary(results []*result.Result) string {
	real := slices.DeleteFunc(slices.Clone(results), func(r *result.Result) bool { return !r.IsReal() })
	if len(real) == 0 {
		return summaryOf(results, "run")
	}
	text := summaryOf(real, "real run")
	if simulated := slices.DeleteFunc(slices.Clone(results), (*result.Result).IsReal); len(simulated) > 0 {
		text += "; " + english.Count(len(simulated), "simulated run") + ": " + countVerdicts(simulated)
	}
	return text
}

// countVerdicts returns a text such as "2 passed, 1 failed, 0 inconclusive".
func countVerdicts(results []*result.Result) string {
	count := map[check.Verdict]int{}
	for _, r := range results {
		count[r.Verdict]++
	}
	return fmt.Sprintf("%d passed, %d failed, %d inconclusive", count[check.Passed], count[check.Failed], count[check.Inconclusive])
}

// summaryOf is [Summary] for results that are counted together. runNoun is the word for a result, unless all of them
// are explorations.
func summaryOf(results []*result.Result, runNoun string) string {
	var simulated, wall float64
	files := map[string]bool{}
	noun := "exploration"
	warned := 0
	for _, r := range results {
		files[path.Clean(r.File)] = true
		simulated += r.SimulatedSeconds
		wall += r.WallSeconds
		if len(r.Warnings) > 0 {
			warned++
		}
		if r.Exploration == nil {
			noun = runNoun
		}
	}

	text := fmt.Sprintf("%s of %s: %s", english.Count(len(results), noun), english.Count(len(files), "file"), countVerdicts(results))
	if warned > 0 {
		text += fmt.Sprintf("; %d with warnings", warned)
	}
	text += runsWithIneffectiveFaults(results)
	if simulated > 0 {
		text += fmt.Sprintf("; %s simulated in %s of run time", seconds(simulated), seconds(wall))
	}
	return text + runsWith(check.ExpectedFailure, results) + runsWith(check.NotChecked, results)
}

// runsWith returns a suffix for the summary line that lists the checks with the given verdict, as in
// "; not checked: NAME in 3 runs", or "" if there are none.
func runsWith(verdict check.Verdict, results []*result.Result) string {
	runs := map[string]int{}
	for _, r := range results {
		for _, c := range r.Checks {
			if c.Verdict == verdict && isSummarized(r, &c) {
				runs[checkLabel(&c)]++
			}
		}
	}
	var names []string
	for _, name := range sortedKeys(runs) {
		names = append(names, fmt.Sprintf("%s in %s", name, english.Count(runs[name], "run")))
	}
	if names == nil {
		return ""
	}
	label := string(verdict)
	if verdict == check.ExpectedFailure {
		// Explain the term, which would otherwise seem to contradict a "0 failed" in the same line.
		label = "expected failures (these do not make a run fail)"
	}
	return "; " + label + ": " + strings.Join(names, ", ")
}

// checkLabel returns the name of a check, preceded by "invariant " if the check is an invariant.
func checkLabel(c *result.Check) string {
	if isInvariant(c) {
		return "invariant " + c.Name
	}
	return c.Name
}

// isSummarized reports whether a summary mentions a check. It leaves out invariants that had nothing to check,
// expectations that the scenario itself marks as failing with "fails", and the checks of incomplete runs. It also
// leaves out what an unfinished exploration has not checked, which [printer.undecided] counts.
func isSummarized(r *result.Result, c *result.Check) bool {
	undecided := c.Verdict == check.NotChecked && triage.IsUnfinished(r)
	return !r.Incomplete && !undecided && !c.Idle && c.EffectiveKind() != check.Fails
}

// seconds formats a number of seconds as a duration with about three significant digits, such as
// "1.25s".
func seconds(s float64) string {
	d := time.Duration(s * float64(time.Second))
	switch {
	case d >= time.Minute:
		return d.Round(time.Second).String()
	case d >= time.Second:
		return d.Round(10 * time.Millisecond).String()
	}
	return d.Round(time.Millisecond).String()
}

// notableChecks returns the checks that a report prints below a result: those that failed or are
// inconclusive, and those that passed with a message. An expected failure is included only if the
// result did not pass, or if an exploration found a schedule for it. The report's summary mentions the
// other expected failures, and the checks that were not made.
func notableChecks(r *result.Result) []result.Check {
	var shown []result.Check
	for _, c := range r.Checks {
		expected := r.Verdict == check.Passed && c.Verdict != check.Passed && c.Schedule == ""
		if !expected && c.Verdict != check.NotChecked && (c.Verdict != check.Passed || c.Message != "") {
			shown = append(shown, c)
		}
	}
	return shown
}
