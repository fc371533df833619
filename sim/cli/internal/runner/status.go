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

// StatusLine shows what a slow command is doing: in place on a terminal, and elsewhere as a line
// now and then. A quick command prints nothing. It is not safe for concurrent use.
type StatusLine struct {
	out     io.Writer
	width   int // of the terminal; 0: not a terminal
	printed time.Time
	shown   bool
}

// NewStatusLine returns a line that is not shown yet. width is 0 unless out is a terminal.
func NewStatusLine(out io.Writer, width int) *StatusLine {
	return &StatusLine{out: out, width: width, printed: time.Now()}
}

// Set shows a text, unless the previous one is recent.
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
		fmt.Fprintf(l.out, "\r\x1b[K%s", string(text[:min(len(text), l.width-1)])) // a wrapped line could not be erased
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
