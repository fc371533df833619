package report

import (
	"cmp"
	"encoding/csv"
	"fmt"
	"io"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/wlmsim/wlmsim/internal/columns"
	"github.com/wlmsim/wlmsim/internal/safetext"
	"github.com/wlmsim/wlmsim/internal/textfile"
	"github.com/wlmsim/wlmsim/sim/result"
)

// tableWidth is the width, in characters, into which wlmsim size tries to fit its table. Columns that do not fit
// continue in another table below.
const tableWidth = 80

// Sizing writes the report of wlmsim size: the recommended limit, a table of the limits that were
// tried, caveats, and the HTTP requests with which an operator can try the limit. If r.Sizing.Brief is
// set, that text replaces everything but the requests, unless o.Verbose is true.
func Sizing(w io.Writer, r *result.Result, o Options) error {
	p := &printer{Writer: w, Options: o}
	var paragraphs [][]string
	if r.Sizing.Brief != nil && !o.Verbose {
		paragraphs = p.briefSizing(r.Sizing)
	} else {
		paragraphs = p.fullSizing(r.Sizing)
	}

	var text []string
	for _, lines := range paragraphs {
		if lines != nil {
			text = append(text, strings.Join(lines, "\n"))
		}
	}
	_, err := fmt.Fprintln(w, safetext.NoCommands(strings.Join(text, "\n\n")))
	return err
}

// fullSizing returns the paragraphs of the full report of wlmsim size, which has the table. Each paragraph is a
// list of lines.
func (p *printer) fullSizing(whole *result.Sizing) [][]string {
	s := new(*whole)
	s.Lines = slices.DeleteFunc(slices.Clone(s.Lines), func(l result.Line) bool { return l.Minor })
	width := tableWidth
	if p.Width > 0 {
		width = min(width, p.Width)
	}
	var requests []string
	for _, request := range s.Requests {
		requests = append(requests, p.requestLines(request, request.When)...)
	}

	summary := min(s.Summary, len(s.Answer))
	paragraphs := [][]string{p.wrappedEach(s.Answer[:summary])}
	paragraphs = append(paragraphs, sizeTables(s, width)...)
	return append(paragraphs, p.wrappedEach(SizeLegend(s)), p.wrappedEach(s.Answer[summary:]), requests)
}

// briefSizing returns the paragraphs of the brief report of wlmsim size, which has no table. Each paragraph is a
// list of lines.
func (p *printer) briefSizing(s *result.Sizing) [][]string {
	paragraphs := [][]string{nil}
	for _, sentence := range s.Brief {
		if last := len(paragraphs) - 1; sentence != "" {
			paragraphs[last] = append(paragraphs[last], p.wrapped(sentence, 0))
		} else {
			paragraphs = append(paragraphs, nil)
		}
	}
	var requests []string
	for _, request := range s.Requests {
		requests = append(requests, p.requestLines(request, cmp.Or(request.BriefWhen, request.When))...)
	}
	return slices.Insert(paragraphs, max(1, len(paragraphs)-1), requests)
}

func (p *printer) wrappedEach(sentences []string) (lines []string) {
	for _, sentence := range sentences {
		lines = append(lines, p.wrapped(sentence, 0))
	}
	return lines
}

// requestLines returns a request as it is typed in the Dev Tools of OpenSearch Dashboards, preceded by a comment.
func (p *printer) requestLines(r result.Request, comment string) []string {
	return []string{
		"# " + columns.Indent(clean(comment), "# ", cmp.Or(p.Width, math.MaxInt)),
		r.Method + " " + r.Path,
		clean(string(r.Body)),
	}
}

// SizingCSV writes the result of wlmsim size as CSV. For each configuration that was tried, there is one row for each
// entry in the Loads, Groups, Selected, Counted and Users of its [result.Line].
func SizingCSV(w io.Writer, r *result.Result) error {
	out := csv.NewWriter(w)
	s := r.Sizing
	out.Write(append(csvCells(s.Set),
		"kind", "name", "sent", "served", "refused", "gave_up", "failed", "refused_share", "spread",
		"median_ms", "p95_ms", "busy", "partial", "timed_out"))

	for _, l := range s.Lines {
		row := func(kind, name string, s result.Searches, spread string) {
			median, p95 := "", ""
			if s.Latency != nil {
				median, p95 = number(s.Latency.P50), number(s.Latency.P95)
			}
			cells := csvCells(append(slices.Clone(l.Values), kind, name))
			for _, n := range []int{s.Sent, s.Served, s.Refused, s.GaveUp, s.Failed} {
				cells = append(cells, strconv.Itoa(n))
			}
			out.Write(append(cells, number(s.Share(s.Refused)), spread, median, p95,
				number(l.Busy), strconv.Itoa(s.Partial), strconv.Itoa(s.TimedOut)))
		}
		rows := func(kind string, runs map[string][]result.Searches) {
			for _, name := range sortedKeys(runs) {
				row(kind, name, result.Together(runs[name]), number(result.Spread(runs[name])))
			}
		}

		rows("load", l.Loads)
		rows("group", l.Groups)
		rows("selected", l.Selected)
		for _, name := range sortedKeys(l.Counted) {
			row("counted", name, l.Counted[name], "")
		}
		for _, u := range l.Users {
			row("user", u.Name, u.Searches, "")
		}
	}

	out.Flush()
	return out.Error()
}

func csvCells(texts []string) (cells []string) {
	for _, text := range texts {
		cells = append(cells, textfile.EscapeCell(clean(text)))
	}
	return cells
}

func number(v float64) string { return strconv.FormatFloat(v, 'g', 4, 64) }
