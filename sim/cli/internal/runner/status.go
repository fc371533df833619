package runner

import (
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/wlmsim/wlmsim/internal/safetext"
)

// These are the shortest intervals between two updates of a status line. Outside a terminal each
// update adds a line to a log, so updates are rare there.
const (
	terminalInterval = 100 * time.Millisecond
	logInterval      = 10 * time.Second
)

// StatusLine shows what a slow command is doing. On a terminal it rewrites one line in place;
// otherwise it prints a new line at most every ten seconds. A quick command prints nothing. It is not
// safe for concurrent use.
type StatusLine struct {
	out io.Writer
	// width is the terminal's width in columns, or 0 if out is not a terminal.
	width   int
	printed time.Time
	shown   bool
}

// NewStatusLine returns an empty status line. width is the terminal's width, or 0 if out is not a
// terminal.
func NewStatusLine(out io.Writer, width int) *StatusLine {
	return &StatusLine{out: out, width: width, printed: time.Now()}
}

// Set formats and shows a new status. Updates are rate-limited: a call too soon after the last update
// does nothing.
func (l *StatusLine) Set(format string, args ...any) {
	every := logInterval
	if l.width > 0 {
		every = terminalInterval
	}
	if time.Since(l.printed) < every {
		return
	}
	text := []rune(strings.ReplaceAll(safetext.Message(fmt.Sprintf(format, args...)), "\n", " "))
	l.printed = time.Now()
	l.shown = l.width > 0
	if l.shown {
		// The text is truncated to the terminal's width, because the next update can erase only one
		// line.
		fmt.Fprintf(l.out, "\r\x1b[K%s", string(text[:min(len(text), l.width-1)]))
	} else {
		fmt.Fprintln(l.out, string(text))
	}
}

// Clear erases the text from a terminal, so that a line can be printed.
func (l *StatusLine) Clear() {
	if l.shown {
		fmt.Fprint(l.out, "\r\x1b[K")
	}
	l.shown = false
}
