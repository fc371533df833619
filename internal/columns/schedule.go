package columns

import (
	"slices"
	"strconv"

	"github.com/wlmsim/wlmsim/internal/safetext"
)

// This file lays out a schedule as a table, for the reports of wlmsim explore and of package
// interleave. Start with [Schedule].

// ScheduleRow is what one thread did in one step, or in several.
type ScheduleRow struct {
	First, Last int    // the numbers of the row's first and last step
	Mark        string // a marker, such as part of a bracket, shown left of the threads' columns
	Thread      string // the name of the thread, or "" if the row belongs to no single thread
	Text        string
}

// Schedule formats rows as a table, with a column for each of the threads. If that table would be wider than width,
// or if threads is nil, a single column has the name of each row's thread instead.
func Schedule(rows []ScheduleRow, threads []string, width int) []string {
	lines := Lines(scheduleCells(rows, threads), width)
	if slices.ContainsFunc(lines, func(line string) bool { return Width(line) > width }) {
		return Lines(scheduleCells(rows, nil), width)
	}
	return lines
}

// scheduleCells returns the cells of the table, with the header first. Each row has a dot in the column of its
// thread. If threads is nil, there is only one such column, and it has the thread's name.
func scheduleCells(rows []ScheduleRow, threads []string) [][]string {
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
