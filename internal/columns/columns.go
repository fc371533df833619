package columns

import (
	"regexp"
	"strings"

	"github.com/mattn/go-runewidth"
)

// Gap is the number of blanks between two columns.
const Gap = 2

// leastWrapped is the smallest width to which [Lines] wraps a column.
const leastWrapped = 20

// colour matches the ANSI escape sequences that turn a colour on or off.
var colour = regexp.MustCompile("\x1b\\[[0-9;]*m")

var condition = func() *runewidth.Condition {
	c := runewidth.NewCondition()
	c.EastAsianWidth = false
	return c
}()

// Width returns how many character cells a text takes in a terminal. Colour sequences take none.
func Width(text string) int {
	if strings.Contains(text, "\x1b") {
		text = colour.ReplaceAllString(text, "")
	}
	return condition.StringWidth(text)
}

// Pad appends spaces to a text until its [Width] is at least width.
func Pad(text string, width int) string {
	return text + strings.Repeat(" ", max(0, width-Width(text)))
}

// Widths returns the width of each column of rows.
func Widths(rows [][]string) []int {
	var widths []int
	for _, row := range rows {
		for i, cell := range row {
			if i == len(widths) {
				widths = append(widths, 0)
			}
			widths[i] = max(widths[i], Width(cell))
		}
	}
	return widths
}

// Lines formats rows as lines with aligned columns. Each column, including the first, is preceded by [Gap] spaces.
// The argument most is the width to aim for. If the lines would be wider, the cells of the widest column are
// wrapped. If most is 0, nothing is wrapped.
func Lines(rows [][]string, most int) []string {
	widths := Widths(rows)
	widest, total := 0, 0
	for i, width := range widths {
		total += Gap + width
		if width >= widths[widest] {
			widest = i
		}
	}
	if most > 0 && total > most {
		rows = wrapColumn(rows, widest, max(widths[widest]-(total-most), leastWrapped))
		widths = Widths(rows)
	}
	var lines []string
	for _, row := range rows {
		var line strings.Builder
		for i, cell := range row {
			line.WriteString(strings.Repeat(" ", Gap) + Pad(cell, widths[i]))
		}
		lines = append(lines, strings.TrimRight(line.String(), " "))
	}
	return lines
}

// wrapColumn wraps the cells of one column to the width most. Each further line of a cell becomes a new row, whose
// other cells are empty.
func wrapColumn(rows [][]string, column, most int) [][]string {
	var all [][]string
	for _, row := range rows {
		if column >= len(row) {
			all = append(all, row)
			continue
		}
		for i, part := range Wrap(row[column], most) {
			line := make([]string, len(row))
			if i == 0 {
				copy(line, row)
			}
			line[column] = part
			all = append(all, line)
		}
	}
	return all
}

// Wrap breaks a text at spaces into lines whose [Width] does not exceed most. A longer word gets a line of its
// own. The result has at least one line.
func Wrap(text string, most int) []string {
	if Width(text) <= most {
		return []string{text}
	}
	var lines []string
	for word := range strings.SplitSeq(text, " ") {
		if last := len(lines) - 1; last >= 0 && Width(lines[last])+1+Width(word) <= most {
			lines[last] += " " + word
		} else {
			lines = append(lines, word)
		}
	}
	return lines
}

// Indent wraps each line of a text, and puts the prefix by before every line but the first. The argument most is
// the width at which to wrap, including that prefix.
func Indent(text, by string, most int) string {
	var lines []string
	for line := range strings.SplitSeq(strings.TrimRight(text, "\n"), "\n") {
		lines = append(lines, Wrap(strings.TrimRight(line, " \r"), most-Width(by))...)
	}
	return strings.Join(lines, "\n"+by)
}
