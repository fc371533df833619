package scheduletable

import (
	"slices"
	"strconv"

	"github.com/wlmsim/wlmsim/internal/safetext"
	"github.com/wlmsim/wlmsim/sim/columns"
)

// Row is what one thread did in one step, or in several.
type Row struct {
	First, Last int    // step numbers
	Mark        string // shown left of the threads
	Thread      string // "": none
	Text        string
}

// Lines returns a table with a column for each thread or, if that is wider than width, with
// the threads' names in one column.
func Lines(rows []Row, threads []string, width int) []string {
	lines := columns.Lines(cells(rows, threads), width)
	if slices.ContainsFunc(lines, func(line string) bool { return columns.Width(line) > width }) {
		return columns.Lines(cells(rows, nil), width)
	}
	return lines
}

// cells puts a dot in the column of each row's thread, or its name if threads is nil.
func cells(rows []Row, threads []string) [][]string {
	head := threads
	if threads == nil {
		head = []string{"thread"}
	}
	table := [][]string{slices.Concat([]string{"step", ""}, head, []string{"what happens"})}
	last := 0
	for _, r := range rows {
		row := make([]string, len(head)+3)
		if r.First != last || r.Last > r.First {
			row[0] = strconv.Itoa(r.First)
		}
		if r.Last > r.First {
			row[0] += "–" + strconv.Itoa(r.Last)
		}
		last = r.Last
		row[1] = r.Mark
		if i := slices.Index(threads, r.Thread); i >= 0 {
			row[2+i] = "●"
		} else if threads == nil {
			row[2] = r.Thread
		}
		row[len(row)-1] = safetext.Line(r.Text)
		table = append(table, row)
	}
	return table
}
