package report

import (
	"fmt"
	"slices"
	"strings"

	"github.com/wlmsim/wlmsim/internal/columns"
	"github.com/wlmsim/wlmsim/sim/internal/outcome"
	"github.com/wlmsim/wlmsim/sim/result"
)

// column holds the cells of one column in the table of wlmsim size, from top to bottom: its heading,
// and then one cell for each configuration that was tried.
type column []string

func columnOf(s *result.Sizing, heading string, cell func(l *result.Line) string) column {
	c := column{heading}
	for i := range s.Lines {
		c = append(c, cell(&s.Lines[i]))
	}
	return c
}

// sizeBlock is a set of adjacent columns under one title, such as the metrics of a load.
type sizeBlock struct {
	title   string
	columns []column
}

const searchesOfTitle = "searches of "

// maxLeadingTitleWidth is the widest title for a leading column (see [valueBlocks]) that still leaves room, in 80
// characters, for the title of a group with the longest name that [shortened] returns.
const maxLeadingTitleWidth = 37

// shortened truncates a name to 32 characters, including a final "...", so that it fits in a table.
func shortened(name string) string {
	const most = 32
	if runes := []rune(clean(name)); len(runes) > most {
		return string(runes[:most-3]) + "..."
	}
	return clean(name)
}

// titleOf returns a title such as: load "web".
func titleOf(kind, name string) string { return kind + ` "` + shortened(name) + `"` }

// sizeTables returns the text lines of the table of wlmsim size. If its columns do not fit the given
// width, it is split into several tables. Each of them repeats the leading columns, which show the
// limits that were tried.
func sizeTables(s *result.Sizing, width int) (tables [][]string) {
	if len(s.Lines) == 0 {
		return nil
	}
	leading := valueBlocks(s)
	fits := func(blocks ...sizeBlock) bool {
		tooWide := func(line string) bool { return columns.Width(line) > width }
		return !slices.ContainsFunc(layOutBlocks(slices.Concat(leading, blocks)), tooWide)
	}

	var table []sizeBlock
	for _, whole := range resultBlocks(s) {
		for _, block := range whole.split(fits) {
			if table == nil || !fits(append(table, block)...) {
				table, tables = nil, append(tables, nil)
			}
			table = append(table, block)
			tables[len(tables)-1] = layOutBlocks(slices.Concat(leading, table))
		}
	}
	return tables
}

// split divides a block that is too wide for a table of its own. Each part has at least one column. Dividing does
// not help if the title itself is too wide, so such a title loses its prefix "searches of ".
func (b sizeBlock) split(fits func(...sizeBlock) bool) (parts []sizeBlock) {
	if !fits(sizeBlock{b.title, b.columns[:1]}) {
		b.title = strings.TrimPrefix(b.title, searchesOfTitle)
	}
	for rest := b.columns; len(rest) > 0; {
		n := len(rest)
		for n > 1 && !fits(sizeBlock{"", rest[:n]}) {
			n--
		}
		parts, rest = append(parts, sizeBlock{b.title, rest[:n]}), rest[n:]
	}
	return parts
}

// layOutBlocks puts blocks side by side, each below its title. A vertical line separates the blocks, because two
// adjacent titles would otherwise read as one phrase.
func layOutBlocks(blocks []sizeBlock) []string {
	rows := make([][]string, 1+len(blocks[0].columns[0]))
	for _, b := range blocks {
		lines, width := append([]string{b.title}, layOut(b.columns)...), 0
		for _, line := range lines {
			width = max(width, columns.Width(line))
		}
		for i, line := range lines {
			rows[i] = append(rows[i], columns.Pad(line, width))
		}
	}
	var text []string
	for _, row := range rows {
		text = append(text, strings.TrimRight(strings.Join(row, " │ "), " "))
	}
	return text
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

// valueBlocks returns the leading columns of the table of wlmsim size, one for each setting that is
// varied. For groups.g.node_limit, the title is group "g", the heading is node_limit, and the cells are
// the limits that were tried.
func valueBlocks(s *result.Sizing) (all []sizeBlock) {
	for i, path := range s.Set {
		owner, key := "", path
		if dot := strings.LastIndexByte(path, '.'); dot >= 0 {
			owner, key = path[:dot], path[dot+1:]
		}
		title := shortened(owner)
		if group, ok := strings.CutPrefix(owner, "groups."); ok {
			title = titleOf("group", group)
		} else if load, ok := strings.CutPrefix(owner, "load."); ok && s.Lines[0].Loads[load] != nil {
			title = titleOf("load", load)
		}
		if columns.Width(title) > maxLeadingTitleWidth {
			// Shorten the title by dropping the word "group" or "load". The key below the title, such as node_limit,
			// still shows which of the two is meant.
			title = strings.TrimPrefix(strings.TrimPrefix(title, "group "), "load ")
		}
		all = append(all, sizeBlock{title, []column{columnOf(s, key, func(l *result.Line) string {
			if i == 0 && l.Free && !slices.Contains(l.Values, "none") {
				return "no limit"
			}
			return l.Values[i]
		})}})
	}
	if all != nil {
		return all
	}
	return []sizeBlock{{"", []column{columnOf(s, "limits", func(l *result.Line) string {
		if l.Free {
			return "no limit"
		}
		return "as in the file"
	})}}}
}

// resultBlocks returns the columns of the table of wlmsim size that show results. They follow the columns of the
// values that were tried (see [valueBlocks]).
func resultBlocks(s *result.Sizing) (all []sizeBlock) {
	for _, name := range s.Names {
		all = append(all, metricBlock(s, name))
	}
	busy := func(l *result.Line) string { return result.Percent(l.Busy) }
	all = append(all, sizeBlock{"search pool", []column{columnOf(s, "utilization", busy)}})

	if slices.ContainsFunc(s.Lines, func(l result.Line) bool { return len(l.Users) > 1 && l.Users[0].Refused > 0 }) {
		median := func(l *result.Line) string { return result.Percent(l.Median) }
		all = append(all, sizeBlock{"percentage throttled, by user", []column{
			columnOf(s, "most throttled user", mostThrottledUser),
			columnOf(s, "median user", median),
		}})
	}
	return all
}

// metricBlock returns the columns that the table of wlmsim size shows for the named load, group or user.
func metricBlock(s *result.Sizing, name string) sizeBlock {
	var b sizeBlock
	switch l := &s.Lines[0]; { // Look the name up in the same order as [result.Line.Runs] does.
	case l.Selected[name] != nil:
		b.title = shortened(name)
	case l.Loads[name] != nil:
		b.title = searchesOfTitle + titleOf("load", name)
	default:
		b.title = searchesOfTitle + titleOf("group", name)
	}
	for _, c := range outcome.SizeColumns(s, name) {
		b.columns = append(b.columns, append(column{c.Label}, c.Cells...))
	}
	return b
}

// mostThrottledUser returns a cell such as "40% (alice)".
func mostThrottledUser(l *result.Line) string {
	if len(l.Users) == 0 || l.Users[0].Refused == 0 {
		return result.Percent(0)
	}
	u := l.Users[0]
	return fmt.Sprintf("%s (%s)", result.Percent(u.Share(u.Refused)), shortened(u.Name))
}

// SizeLegend explains those columns of the table whose headings do not speak for themselves.
func SizeLegend(s *result.Sizing) (lines []string) {
	if len(s.Lines) == 0 {
		return nil
	}
	headings, hasSpread := map[string]bool{}, false
	for _, name := range s.Names {
		for _, c := range outcome.SizeColumns(s, name) {
			headings[c.Label] = true
			hasSpread = hasSpread || slices.ContainsFunc(c.Runs, func(runs []result.Searches) bool {
				return result.Percent(result.Spread(runs)) != result.Percent(0)
			})
		}
	}

	m := &outcome.Metrics
	for _, entry := range []struct{ heading, meaning string }{
		{m.Throttled.Label, "the percentage of searches that ended with a 429 from a concurrency limit"},
		{"simulated", "the percentage that was throttled in the simulation. The column before it was counted over the whole trace"},
		{m.Rejected.Label, "the percentage of searches that ended with a 429 from a full thread pool or a resource limit"},
		{m.Partial.Label, "the percentage of searches that got 200 although some shards failed"},
		{m.GaveUp.Label, "the percentage of searches that their client canceled"},
		{m.Retried429.Label, "how many 429s made a client back off to retry, as a percentage of the searches. It can exceed 100%, since a search can back off several times. It includes the backoffs during which a client gave up"},
		{"p95", "the 95th percentile of the latency of the searches that were served"},
	} {
		if headings[entry.heading] {
			lines = append(lines, fmt.Sprintf("The column %q is %s.", entry.heading, entry.meaning))
		}
	}
	if hasSpread {
		lines = append(lines, "The number after ± is the standard deviation between the simulated runs, in percentage points.")
	}
	return lines
}
