package report

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/wlmsim/wlmsim/internal/columns"
	"github.com/wlmsim/wlmsim/internal/english"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/internal/outcome"
	"github.com/wlmsim/wlmsim/sim/result"
)

// maxEqualExpectations is the largest number of expectations with the same value in all columns that a
// comparison lists. If there are more, they would bury the differences.
const maxEqualExpectations = 20

// Comparison is the table that compares the runs of one file under several profiles or --set values.
type Comparison struct {
	// Title names the file, and its seed or number of seeds.
	Title string `json:"title"`
	// Rows begins with the headings. Each further row has a label and a cell for each column: the values
	// of the expectations, and whatever else differs.
	Rows [][]string `json:"rows"`
	// Identical says what was left out because it is the same in all columns.
	Identical string `json:"identical"`
}

// Comparisons returns a table for each file that ran under several profiles or --set values.
func Comparisons(results []*result.Result) (all []Comparison) {
	for _, p := range parts(results) {
		if len(p.columns) > 1 {
			all = append(all, p.comparison())
		}
	}
	return all
}

func (p *part) comparison() Comparison {
	c := Comparison{Title: p.title(), Rows: [][]string{append([]string{""}, p.columns...)}}
	rows := p.compare()
	equal, verdict := 0, ""
	isShown := p.shownAmong(rows)
	for _, r := range rows {
		switch {
		case isShown(r):
			c.Rows = append(c.Rows, append([]string{r.what}, r.cells...))
		case r.section == "verdict":
			verdict = "the verdict (" + r.cells[0] + ") and "
		case !slices.Contains(r.cells, outcome.Unknown):
			equal++
		}
	}
	c.Identical = "identical: " + verdict + english.Count(equal, "other value")
	if !slices.ContainsFunc(rows, (*row).differs) {
		c.Identical = "no differences; " + c.Identical
	}
	return c
}

// shownAmong returns a function that reports whether one of the given rows is printed. A row is always printed if
// [row.differs] or [row.isUndecided] is true of it. Expectations with equal cells are printed too, unless there are
// more than maxEqualExpectations of them, or the report compares the profiles of several files.
func (p *part) shownAmong(rows []*row) func(*row) bool {
	equal := 0
	for _, r := range rows {
		if r.section == expectations && !r.differs() {
			equal++
		}
	}
	showsEqual := equal <= maxEqualExpectations && (p.alone || p.comparesValues())
	return func(r *row) bool { return r.differs() || r.isUndecided() || showsEqual && r.section == expectations }
}

// expectationCell returns the values that an expectation found in the runs of a column, followed by the
// verdicts other than passed: "0.57 (failed)", or over several seeds "0.05 to 0.12, 1 failed".
func expectationCell(values []string, verdicts map[string]int, runs int) string {
	verdicts = maps.Clone(verdicts)
	delete(verdicts, string(check.Passed))
	switch {
	case len(verdicts) == 0:
		return valueRange(values)
	case slices.Contains(slices.Collect(maps.Values(verdicts)), runs):
		return valueRange(values) + " (" + wordCounts(verdicts, runs) + ")"
	}
	return valueRange(values) + ", " + wordCounts(verdicts, runs)
}

// valueRange returns the least and the greatest of some numbers or durations. If all values are equal, it returns that
// value. If they differ and one of them is neither a number nor a duration, it returns a text such as "3 different
// values".
func valueRange(values []string) string {
	distinct := slices.Compact(slices.Sorted(slices.Values(values)))
	if len(distinct) == 1 {
		return distinct[0]
	}
	sizes := map[string]float64{}
	for _, text := range distinct {
		if number, err := strconv.ParseFloat(text, 64); err == nil {
			sizes[text] = number
		} else if d, err := time.ParseDuration(text); err == nil {
			sizes[text] = d.Seconds()
		} else {
			return fmt.Sprintf("%d different values", len(distinct))
		}
	}
	slices.SortFunc(distinct, func(a, b string) int { return cmp.Compare(sizes[a], sizes[b]) })
	return distinct[0] + " to " + distinct[len(distinct)-1]
}

// compared writes the table that compares a file's results. Columns that do not fit continue in
// another table below.
func (p *printer) compared(of *part) {
	c := of.comparison()
	fmt.Fprintln(p, c.Title)
	for _, row := range c.Rows {
		row[0] = clean(row[0])
		for i := 1; i < len(row); i++ {
			row[i] = p.coloured(clean(row[i]))
		}
	}
	for from := 1; len(c.Rows) > 1 && from < len(c.Rows[0]); {
		to := p.endOfBlock(c.Rows, from)
		var table [][]string
		for _, row := range c.Rows {
			table = append(table, slices.Concat(row[:1], row[from:to]))
		}
		p.describedTable(table, 0)
		from = to
	}
	fmt.Fprintf(p, "  %s\n", p.coloured(p.wrapped(c.Identical, 2)))
	p.comparedBugs(of)
}

// labelRoom is how many characters a comparison keeps for the labels of its rows. That suits "verdict"
// and "load web: throttled"; longer labels can take a line of their own.
const labelRoom = 19

// endOfBlock says where a table that is too wide must be split. Starting at the column from, it takes as many
// columns as fit beside the row labels, but at least one, and returns the index after the last of them. It tries
// one more column at a time, so its cost does not depend on how many columns remain.
func (p *printer) endOfBlock(rows [][]string, from int) int {
	block := make([][]string, len(rows))
	for next := from + 1; next < len(rows[0]); next++ {
		for i, row := range rows {
			block[i] = row[from : next+1]
		}
		if p.spare(block) < columns.Gap+labelRoom {
			return next
		}
	}
	return len(rows[0])
}
