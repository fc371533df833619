package page

import (
	"bytes"
	"cmp"
	"fmt"
	"html"
	"slices"
	"strings"

	"github.com/wlmsim/wlmsim/internal/english"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/internal/report/triage"
	"github.com/wlmsim/wlmsim/sim/result"
)

// maxPlainRows bounds the results that a page lists without its scripts.
const maxPlainRows = 50

const plainAdvice = "<p>The details need JavaScript. If they do not appear, this server may block the page's scripts, " +
	"as Jenkins does by default. To see the details, download this file and open it from your disk.</p>\n"

// writePlainVerdicts writes the HTML element that the scripts draw into. Its initial content is a plain list of
// the verdicts, the worst first. That list is all that a reader sees if the server blocks inline scripts and
// styles.
func writePlainVerdicts(page *bytes.Buffer, results []*result.Result) {
	title := listTitle(results)
	if len(results) == 1 && results[0].Sizing != nil {
		title = "The answer of wlmsim size"
	}
	fmt.Fprintf(page, "<main id=\"main\">\n<h1>%s</h1>\n", html.EscapeString(title))
	if about := describeProfiles(results); about != "" {
		fmt.Fprintf(page, "<p>%s</p>", html.EscapeString(about))
	}
	page.WriteString(plainAdvice + "<ul>\n")

	rows := plainOrder(results)
	for _, r := range rows[:min(len(rows), maxPlainRows)] {
		verdict, summary := plainVerdict(r)
		text := html.EscapeString(shortened(summary))
		if r.Sizing != nil && len(r.Sizing.Answer) > 0 {
			text = plainAnswer(r.Sizing)
		}
		fmt.Fprintf(page, "<li><b>%s</b> (%s): %s</li>\n",
			html.EscapeString(verdict), html.EscapeString(plainOrigin(r)), text)
	}
	if omitted := len(rows) - maxPlainRows; omitted > 0 {
		fmt.Fprintf(page, "<li>and %s more</li>\n", english.Thousands(omitted))
	}
	page.WriteString("</ul>\n</main>\n")
}

// plainAnswer returns the HTML of the whole answer of wlmsim size, with the requests to which it refers. Nothing is
// cut off, since a recommended limit is of no use without the warnings that follow it.
func plainAnswer(s *result.Sizing) string {
	var lines []string
	for _, sentence := range s.Answer {
		lines = append(lines, html.EscapeString(sentence))
	}
	var text strings.Builder
	text.WriteString(strings.Join(lines, "<br>"))
	for _, r := range s.Requests {
		text.WriteString("<pre>" + html.EscapeString(fmt.Sprintf("# %s\n%s %s\n%s", r.When, r.Method, r.Path, r.Body)) + "</pre>")
	}
	return text.String()
}

// plainOrder returns the results to list, the worst first. Within a verdict, the first result of each file and setting
// precedes all further seeds, so that the seeds of one file cannot crowd out another file.
func plainOrder(results []*result.Result) []*result.Result {
	rows := slices.DeleteFunc(slices.Clone(results), triage.IsOnlyStopped)
	earlierSeeds, counts := map[*result.Result]int{}, map[string]int{}
	for _, r := range rows {
		key := fmt.Sprintf("%q %q %q %q", r.File, r.Compared, r.Profile, plainRank(r))
		earlierSeeds[r] = counts[key]
		counts[key]++
	}
	slices.SortStableFunc(rows, func(a, b *result.Result) int {
		return cmp.Or(triage.CompareVerdicts(plainRank(a), plainRank(b)), cmp.Compare(earlierSeeds[a], earlierSeeds[b]))
	})
	return rows
}

// plainRank returns the verdict by which a result is sorted. A pass with an expected failure or a warning
// precedes the other passes.
func plainRank(r *result.Result) check.Verdict {
	isExpectedFailure := func(c result.Check) bool { return c.Verdict == check.ExpectedFailure }
	isNotable := len(r.Warnings) > 0 || slices.ContainsFunc(r.Checks, isExpectedFailure)
	if r.Verdict == check.Passed && isNotable {
		return check.ExpectedFailure
	}
	return r.Verdict
}

// plainVerdict returns the words that begin a result's row, and what happened.
func plainVerdict(r *result.Result) (verdict, summary string) {
	verdict, summary = plainOutcome(r)
	if r.Incomplete {
		verdict += ", and incomplete"
	}
	if len(r.Warnings) > 0 {
		verdict += ", with " + english.Count(len(r.Warnings), "warning")
	}
	return verdict, summary
}

// plainOutcome is like [plainVerdict], but omits the suffixes such as ", with 2 warnings".
func plainOutcome(r *result.Result) (verdict, summary string) {
	if r.Verdict == check.Passed && r.Sizing != nil {
		return "Answer", r.Summary
	}
	if h, ok := newHeadline(r); ok && r.Verdict == check.Passed {
		var statements []string
		for _, s := range h.Statements {
			statements = append(statements, s.Text)
		}
		return h.Lead, strings.Join(statements, "; ")
	}

	words := map[check.Verdict]string{check.Passed: "Passed", check.Failed: "Failed", check.Inconclusive: "Inconclusive"}
	return cmp.Or(words[r.Verdict], fmt.Sprint(r.Verdict)), r.Summary
}

// plainOrigin returns what distinguishes a result from the others, as in "a.yaml, profile 3.10, seed 1".
func plainOrigin(r *result.Result) string {
	parts := slices.Concat([]string{r.File}, r.Compared)
	if r.Profile != "" { // A result about the whole campaign has no profile and no seed.
		parts = append(parts, "profile "+r.Profile)
		if r.Sizing == nil && r.Exploration == nil {
			parts = append(parts, fmt.Sprint("seed ", r.Seed))
		}
	}
	return shortened(strings.Join(parts, ", "))
}

// shortened truncates a row's text to 500 characters, so that the rows take little of the page's room.
func shortened(text string) string {
	if start := fmt.Sprintf("%.500s", text); len(start) < len(text) {
		return start + "…"
	}
	return text
}
