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
	"github.com/wlmsim/wlmsim/sim/columns"
	"github.com/wlmsim/wlmsim/sim/result"
)

// Sizing writes a comparison of values as a table, with its answer below.
func Sizing(w io.Writer, r *result.Result, o Options) error {
	s := r.Sizing
	head, second := result.Titles(s.Set), make([]string, len(s.Set))
	if len(s.Set) == 1 && strings.HasSuffix(s.Set[0], "_limit") {
		head[0] = "limit"
	}
	if len(head) == 0 {
		head, second = []string{""}, []string{""}
	}
	rows := make([][]string, len(s.Lines))
	for i, l := range s.Lines {
		if rows[i] = slices.Clone(l.Values); l.Free && !slices.Contains(l.Values, "none") {
			rows[i] = append([]string{"no limit"}, slices.Clone(l.Values)...)[:max(1, len(l.Values))]
		}
		if len(rows[i]) == 0 {
			rows[i] = []string{"as in the file"}
		}
	}
	add := func(title, name string, cell func(l *result.Line) string) {
		head, second = append(head, title), append(second, name)
		for i := range s.Lines {
			rows[i] = append(rows[i], cell(&s.Lines[i]))
		}
	}
	for _, name := range s.Names {
		title := name
		for _, c := range sizes {
			if c.name == "median" && len(s.Goals) > 0 && !s.Wanted(name) { // as the table would get wide
				continue
			}
			if !c.always && !slices.ContainsFunc(s.Lines, func(l result.Line) bool { t := result.Together(l.Runs(name)); return c.worth(&t) }) {
				continue
			}
			add(clean(title), c.name, func(l *result.Line) string { return c.cell(l.Runs(name)) })
			title = ""
		}
	}
	add("threads", "busy", func(l *result.Line) string { return result.Percent(l.Busy) })
	if slices.ContainsFunc(s.Lines, func(l result.Line) bool { return len(l.Users) > 1 && l.Users[0].Refused > 0 }) {
		add("most throttled", "", worst)
	}
	text := columns.Lines(append([][]string{head, second}, rows...), max(o.Width, 0))
	for i := range text {
		text[i] = strings.TrimPrefix(text[i], strings.Repeat(" ", columns.Gap))
	}
	p := &printer{w, o}
	_, err := fmt.Fprintln(w, safetext.NoCommands(strings.Join(text, "\n"))+"\n")
	for _, sentence := range s.Answer {
		_, err = fmt.Fprintln(w, p.wrapped(sentence, 0))
	}
	return err
}

// sizes are the columns of a load.
var sizes = []struct {
	name   string
	always bool
	worth  func(s *result.Searches) bool // else in some line
	cell   func(runs []result.Searches) string
}{
	{"throttled", true, nil, func(runs []result.Searches) string {
		s, spread := result.Together(runs), result.Percent(result.Spread(runs))
		if s.Refused == 0 || len(runs) == 1 {
			return result.Percent(s.Share(s.Refused))
		}
		return result.Percent(s.Share(s.Refused)) + " ±" + strings.TrimSuffix(spread, "%")
	}},
	{"gave up", false, func(s *result.Searches) bool { return s.Share(s.GaveUp) > 0.0005 }, share(func(s *result.Searches) int { return s.GaveUp })},
	{"rejected", false, func(s *result.Searches) bool { return s.Share(s.Rejected) > 0.0005 }, share(func(s *result.Searches) int { return s.Rejected })},
	{"failed", false, func(s *result.Searches) bool { return s.Share(s.Errors()) > 0.0005 }, share((*result.Searches).Errors)},
	{"median", true, nil, took(func(l *result.LatencyMS) float64 { return l.P50 })},
	{"p95", true, nil, took(func(l *result.LatencyMS) float64 { return l.P95 })},
}

func share(of func(*result.Searches) int) func([]result.Searches) string {
	return func(runs []result.Searches) string {
		s := result.Together(runs)
		return result.Percent(s.Share(of(&s)))
	}
}

func took(of func(*result.LatencyMS) float64) func([]result.Searches) string {
	return func(runs []result.Searches) string {
		if s := result.Together(runs); s.Latency != nil {
			return result.Milliseconds(of(s.Latency))
		}
		return absent
	}
}

// worst names the user who is refused most, beside the user in the middle.
func worst(l *result.Line) string {
	if len(l.Users) == 0 || l.Users[0].Refused == 0 {
		return ""
	}
	u := l.Users[0]
	return fmt.Sprintf("%s %s, median user %s", clean(u.Name), result.Percent(u.Share(u.Refused)), result.Percent(l.Median))
}

// SizingCSV writes a comparison of values as a table with a row for each load, group and user
// of each line.
func SizingCSV(w io.Writer, r *result.Result) error {
	out := csv.NewWriter(w)
	s := r.Sizing
	out.Write(append(csvCells(s.Set), "kind", "name", "sent", "served", "refused", "gave_up", "failed", "refused_share", "spread", "median_ms", "p95_ms", "busy"))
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
			out.Write(append(cells, number(s.Share(s.Refused)), spread, median, p95, number(l.Busy)))
		}
		for _, name := range sortedKeys(l.Loads) {
			row("load", name, result.Together(l.Loads[name]), number(result.Spread(l.Loads[name])))
		}
		for _, name := range sortedKeys(l.Groups) {
			row("group", name, result.Together(l.Groups[name]), number(result.Spread(l.Groups[name])))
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
