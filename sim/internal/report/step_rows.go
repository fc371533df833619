package report

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/wlmsim/wlmsim/internal/columns"
	"github.com/wlmsim/wlmsim/internal/english"
	"github.com/wlmsim/wlmsim/internal/scenariotime"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/result"
)

const (
	// stepsWidth is the width of the table of steps if there is no terminal.
	stepsWidth = 80
	// These are the most lines that the table may have in a passed run, and in any other run, unless the report is
	// verbose. The table then fits on a screen of 24 rows, together with the verdict and a failed check.
	passedTableLines = 21
	failedTableLines = 16
	// maxClause is the width at which each clause of a step's result, such as an error's reason, is cut off, unless
	// the report is verbose. Semicolons separate the clauses.
	maxClause = 76
	// maxStepResults is how many distinct results of one step are shown, unless the report is verbose. A last line
	// counts the others. If there is only one other result, it is shown in place of that line.
	maxStepResults = 5
	// minResultWidth keeps the results readable in a very narrow terminal.
	minResultWidth = 20
)

// stepCells has the texts of one row of the table of steps.
type stepCells struct {
	at, action   string
	results      []string
	omitsResults bool
	// bracket is the piece of the margin bracket that marks a registration lag (see [lag]), and is printed before
	// the action. bracketBelow is the piece for the row's further lines. Both are "" outside a lag.
	bracket, bracketBelow string
}

// stepRows writes a table of what each step of a run did. If the table is long and the report is not verbose, it
// writes only the rows around the first failure, or the first rows if nothing failed. It then appends hint to the
// lines that count the other rows. It returns the rows that it has left out, in whole or in part.
func (p *printer) stepRows(r *result.Result, hint string) (omitted []result.StepRow) {
	rows := r.StepRows
	if len(rows) == 0 {
		return nil
	}

	cells := p.stepCellsOf(rows)
	from, to := 0, len(rows)
	room := failedTableLines
	if r.Verdict == check.Passed {
		room = passedTableLines
	}
	if !p.Verbose && (len(rows) > room || len(p.stepLines(cells)) > room) {
		failure := slices.IndexFunc(rows, func(r result.StepRow) bool { return r.FirstFailure })
		from, to = p.rowsAround(cells, max(failure, 0), room-2) // Two lines say what is left out.
	}

	lines := p.stepLines(cells[from:to])
	if from > 0 {
		lines = slices.Insert(lines, 1, "  ... "+english.Count(from, "earlier row")+hint)
	}
	if to < len(rows) {
		lines = append(lines, "  ... "+english.Count(len(rows)-to, "later row")+hint)
	}
	for _, line := range lines {
		fmt.Fprintln(p, line)
	}
	var actions []string
	for _, row := range rows[from:to] {
		actions = append(actions, row.Action)
	}
	p.explainNamedSteps(actions)

	for i, c := range cells {
		if i < from || i >= to || c.omitsResults {
			omitted = append(omitted, rows[i])
		}
	}
	return omitted
}

// repeatsRows reports whether a note only repeats rows that the table of steps has shown, so that it can be dropped.
// omitted has the rows that were not shown in full. A note is about the rows whose [result.StepRow.Subjects] contain
// the note's Subject. If there is no such row, the note may be about any row, so it is dropped only if the whole
// table was shown.
func repeatsRows(note result.Warning, r *result.Result, omitted []result.StepRow) bool {
	if !note.InRows || len(r.StepRows) == 0 {
		return false
	}
	summedUp := func(row result.StepRow) bool { return slices.Contains(row.Subjects, note.Subject) }
	if !slices.ContainsFunc(r.StepRows, summedUp) {
		return len(omitted) == 0
	}
	return !slices.ContainsFunc(omitted, summedUp)
}

// rowsAround returns the range of rows that a shortened table shows. It takes two earlier rows for each later one,
// because the cause of a failure comes before the failure. failure is the index of the row to start from, and room
// is the number of lines available.
func (p *printer) rowsAround(cells []stepCells, failure, room int) (from, to int) {
	from, to = failure, failure+1
	for to-from < len(cells) {
		nextFrom, nextTo := from-1, to
		if from == 0 || to < len(cells) && (to-from)%3 == 0 {
			nextFrom, nextTo = from, to+1
		}
		if len(p.stepLines(cells[nextFrom:nextTo])) > room {
			break
		}
		from, to = nextFrom, nextTo
	}
	return from, to
}

func (p *printer) stepCellsOf(rows []result.StepRow) (all []stepCells) {
	lags := 0
	for _, r := range rows {
		c := stepCells{at: absent, action: clean(r.Action), bracket: lagBracket(lags, lags+r.Lag)}
		lags += r.Lag
		c.bracketBelow = lagBracket(lags, lags)
		if r.At != nil {
			c.at = scenariotime.Format(time.Duration(*r.At * float64(time.Second)))
		}
		if r.Unmet {
			c.action = "✕ " + c.action
		}
		for _, text := range r.Results {
			c.results = append(c.results, p.cutClauses(clean(text)))
		}
		if more := len(c.results) - maxStepResults; more > 1 && !p.Verbose {
			c.results = append(c.results[:maxStepResults], fmt.Sprintf("and %d more results", more))
			c.omitsResults = true
		}
		all = append(all, c)
	}
	return all
}

// cutClauses shortens each clause of a result to maxClause, unless the report is verbose.
func (p *printer) cutClauses(text string) string {
	clauses := strings.Split(text, "; ")
	for i, clause := range clauses {
		if lines := columns.Wrap(clause, maxClause); len(lines) > 1 && !p.Verbose {
			clauses[i] = lines[0] + " ..."
		}
	}
	return strings.Join(clauses, "; ")
}

// lagBracket returns a row's piece of the margin bracket that marks a registration lag (see [lag]). before and
// after are the numbers of nodes that are in such a lag before and after the row.
func lagBracket(before, after int) string {
	switch {
	case before == 0 && after == 0:
		return ""
	case before == 0:
		return "┌ "
	case after == 0:
		return "└ "
	case before != after:
		return "├ "
	}
	return "│ "
}

// stepLines lays out the rows below a heading, and chooses the width of the column of actions. If that column is
// wide, the results have to wrap. If it is narrow, the results of a long action start on the next line. stepLines
// tries several widths, and prefers the widest of those that need the fewest lines.
func (p *printer) stepLines(rows []stepCells) (lines []string) {
	rows = append([]stepCells{{at: "at", action: "step", results: []string{"result"}}}, rows...)
	width := cmp.Or(p.Width, stepsWidth)
	var actionWidths []int
	for _, c := range rows {
		if own := columns.Width(c.bracket + c.action); own <= width*11/20 || actionWidths == nil {
			actionWidths = append(actionWidths, own)
		}
	}
	slices.Sort(actionWidths)
	for _, actionWidth := range slices.Compact(actionWidths) {
		aligned := alignSteps(rows, actionWidth, width)
		fits := overflowing(aligned, width) <= overflowing(lines, width)
		// If two layouts have equally many lines, prefer the wider column of actions, but only up to 45% of the
		// table's width. Beyond that, the results get too narrow.
		asGood := len(aligned) == len(lines) && actionWidth <= width*9/20
		if lines == nil || (fits && (len(aligned) < len(lines) || asGood)) {
			lines = aligned
		}
	}
	return lines
}

// overflowing counts the lines that a long word makes wider than width.
func overflowing(lines []string, width int) (n int) {
	for _, line := range lines {
		if columns.Width(line) > width {
			n++
		}
	}
	return n
}

func alignSteps(rows []stepCells, actionWidth, width int) (lines []string) {
	atWidth := 0
	for _, c := range rows {
		atWidth = max(atWidth, columns.Width(c.at))
	}
	margin := atWidth + 2*columns.Gap
	for _, c := range rows {
		at := "  " + c.at
		for _, line := range c.lines(actionWidth+columns.Gap, width-margin) {
			lines = append(lines, columns.Pad(at, margin)+line)
			at = ""
		}
	}
	return lines
}

// lines returns the text lines of a row: the action, and the results indented by column characters. If the action
// reaches that far, the results start on the next line.
func (c *stepCells) lines(column, width int) (lines []string) {
	bracket := c.bracket
	for _, line := range columns.Wrap(c.action, width-columns.Width(c.bracketBelow+"  ")) {
		lines = append(lines, bracket+line)
		bracket = c.bracketBelow + "  "
	}
	// With several results, the further lines of each are indented, to show where the next one begins.
	indent := ""
	if len(c.results) > 1 {
		indent = "  "
	}
	var results []string
	for _, text := range c.results {
		results = append(results, wrapClauses(text, indent, max(width-column, minResultWidth))...)
	}
	for i, text := range results {
		last := len(lines) - 1
		if i == 0 && columns.Width(lines[last])+columns.Gap <= column {
			lines[last] = columns.Pad(lines[last], column) + text
		} else {
			lines = append(lines, columns.Pad(c.bracketBelow, column)+text)
		}
	}
	return lines
}

// wrapClauses breaks a text at its semicolons, and within a clause only if that is too long for a line.
func wrapClauses(text, indent string, width int) (lines []string) {
	for clause := range strings.SplitSeq(text, "; ") {
		if last := len(lines) - 1; last >= 0 && columns.Width(lines[last]+"; "+clause) <= width {
			lines[last] += "; " + clause
			continue
		}
		for _, line := range columns.Wrap(clause, width-len(indent)) {
			if len(lines) > 0 {
				line = indent + line
			}
			lines = append(lines, line)
		}
	}
	return lines
}
