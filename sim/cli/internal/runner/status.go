package runner

import (
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/wlmsim/wlmsim/internal/safetext"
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
	every := 10 * time.Second
	if l.width > 0 {
		every = 100 * time.Millisecond
	}
	if time.Since(l.printed) < every {
		return
	}
	text := []rune(strings.ReplaceAll(safetext.Message(fmt.Sprintf(format, args...)), "\n", " "))
	l.printed, l.shown = time.Now(), l.width > 0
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
