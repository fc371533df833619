package cli

import (
	"fmt"
	"io"
	"strings"
	"time"
)

// statusLine shows what a slow command is doing: in place on a terminal, and elsewhere as a line
// now and then. A quick command prints nothing.
type statusLine struct {
	out     io.Writer
	width   int // of the terminal; 0: not a terminal
	printed time.Time
	shown   bool
}

func (l *statusLine) set(format string, args ...any) {
	every := 10 * time.Second
	if l.width > 0 {
		every = 200 * time.Millisecond
	}
	if time.Since(l.printed) < every {
		return
	}
	text := []rune(strings.ReplaceAll(harmless(fmt.Sprintf(format, args...)), "\n", " "))
	l.printed, l.shown = time.Now(), l.width > 0
	if l.shown {
		fmt.Fprintf(l.out, "\r\x1b[K%s", string(text[:min(len(text), l.width-1)])) // a wrapped line could not be erased
	} else {
		fmt.Fprintln(l.out, string(text))
	}
}

func (l *statusLine) clear() {
	if l.shown {
		fmt.Fprint(l.out, "\r\x1b[K")
	}
	l.shown = false
}
