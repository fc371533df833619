package report

import (
	"cmp"
	"fmt"
	"io"
	"math"
	"strings"

	"github.com/wlmsim/wlmsim/internal/columns"
	"github.com/wlmsim/wlmsim/internal/safetext"
	"github.com/wlmsim/wlmsim/sim/check"
)

// lineWidth is the width at which footnotes and most tables are wrapped if there is no terminal. Some tables use
// [describedWidth] or [stepsWidth] instead.
const lineWidth = 120

// printer writes the parts of a text report, formatted according to its options.
type printer struct {
	io.Writer
	Options
	footnotes []footnote // the footnotes that have been written, so that none is repeated
}

// Write writes text after escaping anything that GitHub Actions would execute as a workflow command,
// such as "::error::". Such commands are recognized line by line, so callers must pass whole lines.
func (p *printer) Write(lines []byte) (int, error) {
	_, err := io.WriteString(p.Writer, safetext.NoCommands(string(lines)))
	return len(lines), err
}

// These are the indentations, in characters, of the text that follows a result's verdict and of the
// text that follows a check's verdict.
const (
	resultIndent = 13
	checkIndent  = 15
)

// fields writes line followed by the fields, separated by spaces. A field that does not fit the
// terminal's width starts a new, indented line, and is wrapped if it is still too long.
func (p *printer) fields(line string, fields []string) {
	for _, field := range fields {
		if p.Width > 0 && columns.Width(line)+columns.Gap+columns.Width(field) > p.Width {
			fmt.Fprintln(p, line)
			line = strings.Repeat(" ", resultIndent-columns.Gap)
			field = columns.Indent(field, strings.Repeat(" ", resultIndent), p.Width)
		}
		line += strings.Repeat(" ", columns.Gap) + field
	}
	fmt.Fprintln(p, line)
}

// below writes a further line about a check, indented to align with the check's message.
func (p *printer) below(text string) {
	fmt.Fprintf(p, "%s%s\n", strings.Repeat(" ", checkIndent), p.wrapped(text, checkIndent))
}

// wrapped wraps a text to the terminal's width. It indents every line but the first by indent spaces,
// because the caller has already written that many characters on the first line.
func (p *printer) wrapped(text string, indent int) string {
	lines := strings.Split(strings.TrimRight(text, "\n"), "\n")
	for i := range lines {
		lines[i] = clean(strings.TrimRight(lines[i], " \r"))
	}
	return columns.Indent(strings.Join(lines, "\n"), strings.Repeat(" ", indent), cmp.Or(p.Width, math.MaxInt))
}

// verdict returns a verdict, coloured if colours are on, and padded to the width of the verdict
// column.
func (p *printer) verdict(v check.Verdict) string {
	return columns.Pad(p.coloured(string(v)), resultIndent-1)
}

// colours adds ANSI colour codes: red to "failed" and "forbidden", and yellow to "inconclusive".
var colours = strings.NewReplacer(
	"failed", "\x1b[1;31mfailed\x1b[0m", "forbidden", "\x1b[1;31mforbidden\x1b[0m", "inconclusive", "\x1b[33minconclusive\x1b[0m",
)

// coloured colours the verdicts in a text.
func (p *printer) coloured(text string) string {
	if !p.Colour {
		return text
	}
	return colours.Replace(text)
}

func (p *printer) rows(rows [][]string) {
	for _, line := range columns.Lines(rows, cmp.Or(p.Width, lineWidth)) {
		fmt.Fprintln(p, line)
	}
}

// clean replaces the control characters in a text, so that a name from a scenario cannot break a line
// or send escape sequences to the terminal.
func clean(text string) string { return safetext.Line(text) }
