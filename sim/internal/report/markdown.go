package report

import (
	"bufio"
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/internal/outcome"
	"github.com/wlmsim/wlmsim/sim/result"
)

// markdown is the name of an output format that [Write] accepts, but that [Formats] does not list.
const markdown = "markdown"

// writeMarkdown writes a report in Markdown. It begins with an overview of all results, and tables
// that compare profiles or --set values. A section with details follows for each exploration, and for
// each run that did not pass or has warnings or notes. The overview and those sections have the worst
// verdict first.
func writeMarkdown(w io.Writer, results []*result.Result, source Source) error {
	b := bufio.NewWriter(w)
	results, failing := SplitWarnings(results)
	var opening []string
	for _, warning := range failing {
		opening = append(opening, "**inconclusive** with `--fail-on-warning`: "+escapeMarkdown(warning.Message))
	}
	// Put the summary before the warnings if a run has failed, because a failure is worse than any warning.
	if Verdict(results) == check.Failed {
		opening = slices.Insert(opening, 0, Summary(results))
	} else {
		opening = append(opening, Summary(results))
	}
	fmt.Fprintln(b, strings.Join(opening, "\n\n"))

	sorted := worstFirst(results)
	markdownOverview(b, sorted)
	for _, p := range parts(results) {
		if len(p.columns) > 1 {
			markdownComparison(b, p)
		}
	}
	for _, r := range sorted {
		if r.Verdict != check.Passed || r.Exploration != nil || len(r.Warnings)+len(r.Notes) > 0 {
			markdownDetails(b, r, source)
		}
	}
	for _, build := range buildsOf(results) {
		fmt.Fprintf(b, "\nBuild: %s\n", escapeMarkdown(build))
	}
	return b.Flush()
}

func markdownOverview(w io.Writer, results []*result.Result) {
	m := &outcome.Metrics
	runs := [][]string{{
		"verdict", "scenario", "file", "seed", "profile", "virtual time",
		"searches", m.Throttled.Label, m.Errors.Label, "p99", m.Rejected.Label,
	}}
	explorations := [][]string{{"verdict", "scenario", "file", "profile", "strategy", "executed", "time"}}
	for _, r := range results {
		row := []string{string(r.Verdict), cmp.Or(r.About, r.Name()), strings.TrimSpace(r.File + " " + valuesLabel(r))}
		if r.Exploration != nil {
			coverage := strings.Join(append([]string{r.Orders()}, exchangeField(r.Exploration)...), "; ")
			strategy := "dfs"
			if r.Exploration.Drawn {
				strategy = "random"
			}
			strategy = cmp.Or(r.Format1.Strategy, strategy)
			explorations = append(explorations, append(row, r.Profile, strategy, coverage, seconds(r.WallSeconds)))
			continue
		}
		count := func(m outcome.Metric) string { return countColumn(m).cell(r.Searches) }
		p99 := absent
		if l := cmp.Or(r.Searches.Latency, &r.Format1.Latency); *l != (result.LatencyMS{}) {
			p99 = latencyText(l.P99)
		}
		runs = append(runs, append(row, fmt.Sprint(r.Seed), r.Profile, seconds(r.SimulatedSeconds),
			count(m.Sent), count(m.Throttled), count(m.Errors), p99, count(m.Rejected)))
	}
	markdownTable(w, runs)
	markdownTable(w, explorations)
}

func markdownComparison(w io.Writer, p *part) {
	fmt.Fprintf(w, "\n## %s side by side\n", escapeMarkdown(p.results[0].File))
	rows := [][]string{append([]string{""}, p.columns...)}
	all := p.compare()
	isShown := p.shownAmong(all)
	for _, r := range all {
		if isShown(r) || r.section == "verdict" {
			rows = append(rows, append([]string{r.what}, r.cells...))
		}
	}
	markdownTable(w, rows)
}

func markdownDetails(w io.Writer, r *result.Result, source Source) {
	var text strings.Builder
	p := &printer{Writer: &text, Source: source}
	p.result(r, true, true)
	p.warnings(r)
	p.notes(r)
	fence := "```"
	for strings.Contains(text.String(), fence) {
		fence += "`"
	}
	fmt.Fprintf(w, "\n## %s: %s\n\n%s\n%s%s\n",
		r.Verdict, escapeMarkdown(cmp.Or(r.About, r.Name())+", "+r.Profile), fence, &text, fence)
}

// markdownTable writes a Markdown table whose header is the first row. It writes nothing if there is
// only a header.
func markdownTable(w io.Writer, rows [][]string) {
	if len(rows) < 2 {
		return
	}
	fmt.Fprintln(w)
	for i, row := range rows {
		for _, text := range row {
			fmt.Fprintf(w, "| %s ", escapeMarkdown(text))
		}
		fmt.Fprintln(w, "|")
		if i == 0 {
			fmt.Fprintln(w, strings.Repeat("|---", len(row))+"|")
		}
	}
}

// escapeMarkdown joins the lines of a text, and escapes the characters that Markdown would read as
// markup.
func escapeMarkdown(text string) string {
	var b strings.Builder
	for _, r := range clean(strings.Join(strings.Fields(text), " ")) {
		if strings.ContainsRune("\\|`*_<>[]#&~", r) {
			b.WriteByte('\\')
		}
		b.WriteRune(r)
	}
	return b.String()
}
