package report

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/wlmsim/wlmsim/sim/columns"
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
// table is too wide, that column gets the room that the others leave. A description that needs more
// takes a line of its own: below its row if the column is the last, and otherwise above the rest of
// its row.
func (p *printer) describedTable(rows [][]string, column int) {
	if column == len(rows[0]) || p.fits(rows) {
		fmt.Fprintln(p, strings.Join(columns.Lines(rows, 0), "\n"))
		return
	}
	isLast := column == len(rows[0])-1
	room := -columns.Gap + p.spare(withoutColumn(rows, column))
	if isLast { // The other columns are then padded to their full width.
		room = cmp.Or(p.Width, describedWidth) - startOf(rows, column)
	}
	if columns.Width(rows[0][column]) > room { // Without its heading, the column stays empty.
		room = -1
	}
	overflows := func(row []string) bool { return row[column] != "" && columns.Width(row[column]) > room }
	narrow := make([][]string, len(rows))
	for i, row := range rows {
		narrow[i] = slices.Clone(row)
		if overflows(row) && i > 0 && !isLast {
			clear(narrow[i][:column])
		}
		if overflows(row) {
			narrow[i][column] = ""
		}
	}
	// This row keeps the columns before the descriptions as wide as the cells that were cleared.
	narrow = append(narrow, append(blanks(columns.Widths(rows)[:column]), ""))
	if room < 0 {
		narrow = withoutColumn(narrow, column)
	}
	for i, line := range columns.Lines(narrow, 0)[:len(rows)] {
		lines := []string{line}
		switch row := rows[i]; {
		case i == 0 || !overflows(row):
		case isLast:
			lines = []string{line, "    " + p.wrapped(row[column], 4)}
		default:
			lead := columns.Lines([][]string{row[:column]}, 0)[0]
			indent := startOf(rows, column)
			lines = []string{columns.Pad(lead, indent) + p.wrapped(row[column], indent), line}
		}
		fmt.Fprintln(p, strings.Trim(strings.Join(lines, "\n"), "\n"))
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

func blanks(widths []int) (row []string) {
	for _, width := range widths {
		row = append(row, strings.Repeat(" ", width))
	}
	return row
}

func withoutColumn(rows [][]string, column int) (rest [][]string) {
	for _, row := range rows {
		rest = append(rest, slices.Delete(slices.Clone(row), column, column+1))
	}
	return rest
}
