package report

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/jstemmer/go-junit-report/v2/junit"

	"github.com/wlmsim/wlmsim/internal/shellsyntax"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/internal/report/ciformat"
	"github.com/wlmsim/wlmsim/sim/internal/report/replaycmd"
	"github.com/wlmsim/wlmsim/sim/result"
)

// writeJUnit writes JUnit XML, with a test case for each result. Consecutive results of the same scenario file share a
// test suite. A failed result becomes a JUnit failure and an inconclusive result a JUnit error; both contain the text
// report. Warnings, notes and expected failures become the test case's standard output.
func writeJUnit(w io.Writer, results []*result.Result, o Options) error {
	all := junit.Testsuites{Name: "wlmsim"}
	var total float64
	named := map[string]bool{"": true} // the builds that an earlier failure has named
	for len(results) > 0 {
		file := ciformat.XMLText(results[0].File)
		suite := junit.Testsuite{ID: len(all.Suites), Name: file, File: file}
		var took float64
		for len(results) > 0 && ciformat.XMLText(results[0].File) == file {
			r := results[0]
			results = results[1:]
			took += r.WallSeconds

			t := junit.Testcase{
				Name:      caseName(r),
				Classname: file,
				Time:      xmlSeconds(r.WallSeconds),
			}
			switch r.Verdict {
			case check.Failed:
				t.Failure = junitProblem(r, o)
				if !named[r.Build] {
					named[r.Build] = true
					t.Failure.Data += ciformat.XMLText(buildLine(r.Build, Options{}))
				}
			case check.Inconclusive:
				t.Error = junitProblem(r, o)
			}

			t.SystemOut = junitOutput(r)
			hasProblem := t.Failure != nil || t.Error != nil
			if o.FailOnWarning && len(r.Warnings) > 0 && !hasProblem {
				t.Error = &junit.Result{
					Type:    "warning",
					Message: ciformat.XMLText(r.Warnings[0].Message),
					Data:    t.SystemOut.Data,
				}
			}
			suite.AddTestcase(t)
		}

		suite.Time = xmlSeconds(took)
		all.AddSuite(suite)
		total += took
	}

	all.Time = xmlSeconds(total)
	return all.WriteXML(w)
}

// junitOutput returns what a reader should know even about a test case that has passed, or nil.
func junitOutput(r *result.Result) *junit.Output {
	var expected []result.Check
	for _, c := range r.Checks {
		// Collect the expected failures only of a result that has passed. Any other test case already contains the
		// whole report, which includes them.
		if r.Verdict == check.Passed && c.Verdict == check.ExpectedFailure {
			expected = append(expected, c)
		}
	}
	if len(r.Warnings)+len(r.Notes)+len(r.Drawn)+len(expected) == 0 && !r.IsReal() {
		return nil
	}

	var text strings.Builder
	p := &printer{Writer: &text}
	p.drawnValues(r)
	p.checks(r, expected)
	if r.IsReal() {
		p.notChecked(r)
	}
	p.warnings(r)
	p.notes(r)
	return &junit.Output{Data: ciformat.XMLText(text.String())}
}

// caseName returns the name of a result's test case. CI services track a test by its name, and show only one of
// several cases that share it. So the name includes those flags of the replay command that [replaycmd.Options]
// selects, such as --set. A --set flag is left out only if the name already has that exact assignment. A label with a
// shortened key, such as "node_limit=2", is not enough, because different keys can have the same short form.
func caseName(r *result.Result) string {
	words := []string{fmt.Sprintf("%s (seed %d, %s)", r.Name(), r.Seed, r.Profile)}
	shown := []string{fmt.Sprintf("seed=%d", r.Seed), "profile=" + r.Profile}
	if r.Compared != nil {
		words = append(words, valuesLabel(r))
		shown = append(shown, labeledValues(r)...)
	}
	options := replaycmd.Options(r)
	for _, assignment := range shown {
		flag := "--set " + shellsyntax.Quote(shellsyntax.POSIX, assignment)
		options = slices.DeleteFunc(options, func(option string) bool { return option == flag })
	}
	return ciformat.XMLText(strings.Join(append(words, options...), " "))
}

func junitProblem(r *result.Result, o Options) *junit.Result {
	var b strings.Builder
	p := &printer{Writer: &b, Source: o.Source, Verbose: o.Verbose && r.Exploration != nil}
	p.result(r, true, true)
	c := &junit.Result{Type: string(r.Verdict), Data: ciformat.XMLText(b.String())}
	for _, found := range notableChecks(r) {
		if found.Verdict == r.Verdict {
			c.Message, _, _ = strings.Cut(ciformat.XMLText(checkText(&found)), "\n")
			break
		}
	}
	return c
}

func xmlSeconds(s float64) string { return fmt.Sprintf("%.3f", s) }
