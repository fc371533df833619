package report

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/wlmsim/wlmsim/internal/columns"
)

// describedWidth is the maximum width of a table with descriptions if the output is not a terminal.
const describedWidth = 150

// spare returns how many more characters the widest line of a table could have. It is negative if the
// table is too wide.
func (p *printer) spare(rows [][]string) int {
	widest := 0
	for _, line := range columns.Lines(rows, 0) {
		widest = max(widest, columns.Width(line))
	}
	return cmp.Or(p.Width, describedWidth) - widest
}

func (p *printer) fits(rows [][]string) bool { return p.spare(rows) >= 0 }

// describedTable writes a table in which the given column holds descriptions, which may be long. If the
// table is too wide, descriptions take lines of their own.
func (p *printer) describedTable(rows [][]string, column int) {
	switch {
	case column == len(rows[0]) || p.fits(rows):
		fmt.Fprintln(p, strings.Join(columns.Lines(rows, 0), "\n"))
	case column == len(rows[0])-1:
		p.describedBelow(rows, column)
	default:
		p.describedAbove(rows, column)
	}
}

// describedBelow writes a table with each description below its row.
func (p *printer) describedBelow(rows [][]string, column int) {
	for i, line := range columns.Lines(withoutColumn(rows, column), 0) {
		if line != "" {
			fmt.Fprintln(p, line)
		}
		if text := rows[i][column]; i > 0 && text != "" {
			fmt.Fprintln(p, "    "+p.wrapped(text, 4))
		}
	}
}

// describedAbove writes a table whose descriptions get the room that the other columns leave. A description that is
// longer extends across the columns to its right, on as many lines as it needs. The cells of those columns then
// follow on the next line.
func (p *printer) describedAbove(rows [][]string, column int) {
	room, start := p.spare(withoutColumn(rows, column))-columns.Gap, startOf(rows, column)
	if columns.Width(rows[0][column]) > room { // If not even its heading fits, the column is left out.
		room = -1
	}
	above := make([]string, len(rows))
	var narrow [][]string
	for i, row := range rows {
		row = slices.Clone(row)
		if text := row[column]; i > 0 && text != "" && columns.Width(text) > room {
			text = columns.Indent(text, strings.Repeat(" ", start), cmp.Or(p.Width, describedWidth))
			above[i] = columns.Pad(columns.Lines([][]string{row[:column]}, 0)[0], start) + text
			// The cells before the description are now in above[i]. Replace them with blanks here, so that their
			// columns keep their widths.
			for j := range column {
				row[j] = strings.Repeat(" ", columns.Width(row[j]))
			}
			row[column] = ""
		}
		narrow = append(narrow, row)
	}
	if room < 0 {
		narrow = withoutColumn(narrow, column)
	}
	for i, line := range columns.Lines(narrow, 0) {
		fmt.Fprintln(p, strings.Trim(above[i]+"\n"+line, "\n"))
	}
}

// startOf returns the number of characters before a column of a table.
func startOf(rows [][]string, column int) int {
	start := columns.Gap
	for _, width := range columns.Widths(rows)[:column] {
		start += width + columns.Gap
	}
	return start
}

func withoutColumn(rows [][]string, column int) (rest [][]string) {
	for _, row := range rows {
		rest = append(rest, slices.Delete(slices.Clone(row), column, column+1))
	}
	return rest
}
