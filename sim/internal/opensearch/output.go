package opensearch

import (
	"bytes"
	"strings"
	"sync"
)

// Bounds of the log that an error shows.
const (
	maxLines = 20
	maxLine  = 400 // bytes
)

// output is what the Java process prints. It keeps the last lines, and finds the one with
// the nodes' addresses.
type output struct {
	ready chan []string // receives the nodes' URLs, once, when the process prints their addresses

	mu      sync.Mutex
	partial []byte   // the beginning of a line
	last    []string // complete lines
}

func newOutput() *output { return &output{ready: make(chan []string, 1)} }

// Write implements [io.Writer].
func (o *output) Write(text []byte) (int, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.partial = append(o.partial, text...)
	for {
		line, rest, complete := bytes.Cut(o.partial, []byte("\n"))
		if !complete {
			return len(text), nil
		}
		o.partial = rest
		o.add(strings.TrimRight(string(line), "\r"))
	}
}

func (o *output) add(line string) {
	if addresses, ready := strings.CutPrefix(line, "ready "); ready {
		var urls []string
		for address := range strings.FieldsSeq(addresses) {
			urls = append(urls, "http://"+address)
		}
		o.ready <- urls
		return
	}
	if strings.HasPrefix(line, "\t") { // Skip stack traces, which would push their message out of o.last.
		return
	}
	if len(line) > maxLine {
		line = line[:maxLine] + "…"
	}
	o.last = append(o.last, line)
	if len(o.last) > maxLines {
		o.last = o.last[1:]
	}
}

// end returns the last lines.
func (o *output) end() string {
	o.mu.Lock()
	defer o.mu.Unlock()
	return strings.Join(o.last, "\n")
}
