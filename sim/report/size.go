package report

import (
	"encoding/csv"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"github.com/wlmsim/wlmsim/internal/safetext"
	"github.com/wlmsim/wlmsim/internal/textfile"
	"github.com/wlmsim/wlmsim/sim/result"
)

// tableWidth is the maximum width, in characters, of the table that wlmsim size prints. Columns that
// do not fit continue in another table below.
const tableWidth = 80

// Sizing writes the report of wlmsim size: the recommended limit, a table of the limits that were
// tried, caveats, and the HTTP requests with which an operator can try the limit. If r.Sizing.Brief is
// set, that text replaces everything but the requests.
func Sizing(w io.Writer, r *result.Result, o Options) error {
	s := new(*r.Sizing)
	p := &printer{Writer: w, Options: o}
	s.Lines = slices.DeleteFunc(slices.Clone(s.Lines), func(l result.Line) bool { return l.Minor })
	sentences := func(all []string) (lines []string) {
		for _, sentence := range all {
			lines = append(lines, p.wrapped(sentence, 0))
		}
		return lines
	}

	summary := min(s.Summary, len(s.Answer))
	width := tableWidth
	if o.Width > 0 {
		width = min(width, o.Width)
	}
	paragraphs := [][]string{sentences(s.Answer[:summary])}
	paragraphs = append(paragraphs, sizeTables(s, width)...)
	paragraphs = append(paragraphs, sentences(sizeLegend(s)), sentences(s.Answer[summary:]))
	if s.Brief != nil {
		paragraphs = [][]string{sentences(s.Brief)}
	}

	var requests, text []string
	for _, request := range s.Requests {
		requests = append(requests, "# "+clean(request.When), request.Method+" "+request.Path, clean(string(request.Body)))
	}

	for _, lines := range append(paragraphs, requests) {
		if lines != nil {
			text = append(text, strings.Join(lines, "\n"))
		}
	}
	_, err := fmt.Fprintln(w, safetext.NoCommands(strings.Join(text, "\n\n")))
	return err
}

// SizingCSV writes the result of wlmsim size as CSV. For each configuration that was tried, there is
// one row per load, group and user.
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
