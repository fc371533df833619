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
	"github.com/wlmsim/wlmsim/sim/internal/outcome"
	"github.com/wlmsim/wlmsim/sim/result"
)

// tableWidth is the maximum width, in characters, of the table that wlmsim size prints. Columns that
// do not fit continue in another table below.
const tableWidth = 100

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
	paragraphs = append(paragraphs, sentences(s.Answer[summary:]))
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

// column holds the cells of one column in the table of wlmsim size, from top to bottom: two heading
// cells, and then one cell for each configuration that was tried.
type column []string

func columnOf(s *result.Sizing, title, name string, cell func(l *result.Line) string) column {
	c := column{shortened(title), name}
	for i := range s.Lines {
		c = append(c, cell(&s.Lines[i]))
	}
	return c
}

// shortened truncates a name to 32 characters, including a final "...", so that it fits in a table.
func shortened(name string) string {
	const most = 32
	if runes := []rune(clean(name)); len(runes) > most {
		return string(runes[:most-3]) + "..."
	}
	return clean(name)
}

// sizeTables returns the text lines of the table of wlmsim size. If its columns do not fit the given
// width, it is split into several tables. Each of them repeats the leading columns, which show the
// limits that were tried.
func sizeTables(s *result.Sizing, width int) (tables [][]string) {
	if len(s.Lines) == 0 {
		return nil
	}
	var blocks [][]column
	for _, name := range s.Names {
		blocks = append(blocks, metricColumns(s, name))
	}
	busy := func(l *result.Line) string { return result.Percent(l.Busy) }
	blocks = append(blocks, []column{columnOf(s, "threads", "busy", busy)})
	if slices.ContainsFunc(s.Lines, func(l result.Line) bool { return len(l.Users) > 1 && l.Users[0].Refused > 0 }) {
		blocks = append(blocks, []column{columnOf(s, "most throttled", "", mostThrottledUser)})
	}
	var table []column
	for i, block := range blocks {
		tooWide := func(line string) bool { return columns.Width(line) > width }
		if i == 0 || slices.ContainsFunc(layOut(slices.Concat(table, block)), tooWide) {
			table = valueColumns(s)
			tables = append(tables, nil)
		}
		table = append(table, block...)
		tables[len(tables)-1] = layOut(table)
	}
	return tables
}

func layOut(table []column) []string {
	rows := make([][]string, len(table[0]))
	for _, c := range table {
		for i, cell := range c {
			rows[i] = append(rows[i], cell)
		}
	}
	text := columns.Lines(rows, 0)
	for i := range text {
		text[i] = strings.TrimPrefix(text[i], strings.Repeat(" ", columns.Gap))
	}
	return text
}

// valueColumns returns the leading columns of the table of wlmsim size, one for each setting that is
// varied. For groups.g.node_limit, the column is headed "g" and "node_limit", and lists the limits
// that were tried.
func valueColumns(s *result.Sizing) (all []column) {
	for i, path := range s.Set {
		owner, key := "", path
		if dot := strings.LastIndexByte(path, '.'); dot >= 0 {
			owner, key = strings.TrimPrefix(strings.TrimPrefix(path[:dot], "groups."), "load."), path[dot+1:]
		}
		all = append(all, columnOf(s, owner, key, func(l *result.Line) string {
			if i == 0 && l.Free && !slices.Contains(l.Values, "none") {
				return "no limit"
			}
			return l.Values[i]
		}))
	}
	if all == nil {
		return []column{columnOf(s, "", "", func(l *result.Line) string {
			if l.Free {
				return "no limit"
			}
			return "as in the file"
		})}
	}
	return all
}

// metricColumns returns the columns that the table of wlmsim size shows for the named load, group or user.
func metricColumns(s *result.Sizing, name string) (all []column) {
	for _, c := range outcome.SizeColumns(s, name) {
		all = append(all, append(column{"", c.Label}, c.Cells...))
	}
	all[0][0] = shortened(name)
	return all
}

// mostThrottledUser describes the most throttled user and, for comparison, the median user, as in "alice 40%,
// median user 2%". It returns "" if no user was throttled.
func mostThrottledUser(l *result.Line) string {
	if len(l.Users) == 0 || l.Users[0].Refused == 0 {
		return ""
	}
	u := l.Users[0]
	return fmt.Sprintf("%s %s, median user %s", shortened(u.Name), result.Percent(u.Share(u.Refused)), result.Percent(l.Median))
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
