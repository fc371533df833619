package main

import (
	"regexp"
	"slices"
	"strings"
)

// transcript is the output of a binary that runs with -test.v=test2json. In that format, unlike that
// of -v, the result of a subtest appears as soon as it has ended.
type transcript struct {
	running []string // These tests have started, and are not waiting for their turn to run in parallel.
	current string   // This is the test that writes the next lines, or "".
	lines   []line   // This is the output, except that of tests that have passed or were skipped.
}

type line struct{ test, text string }

// event matches the lines with which package testing frames the output of a test.
var event = regexp.MustCompile(`\x16(?:===|---) (RUN|CONT|PAUSE|NAME|PASS|SKIP|FAIL):? *(\S*)`)

// add records a line, and reports whether the line says that a test has started, paused, continued or ended.
func (t *transcript) add(text string) (progressed bool) {
	match := event.FindStringSubmatch(text)
	if match == nil {
		t.lines = append(t.lines, line{t.current, text})
		return false
	}
	action, test := match[1], match[2]
	switch action {
	case "NAME":
		t.current = test
		return false
	case "RUN", "CONT":
		t.current = test
		t.running = append(t.running, test)
		return true
	case "FAIL":
		t.lines = append(t.lines, line{test, text})
	case "PASS", "SKIP":
		t.lines = slices.DeleteFunc(t.lines, func(l line) bool { return l.test == test })
	}
	t.current = ""
	t.running = slices.DeleteFunc(t.running, func(name string) bool { return name == test })
	return true
}

func (t *transcript) output() string {
	var text strings.Builder
	for _, l := range t.lines {
		text.WriteString(strings.ReplaceAll(l.text, "\x16", ""))
	}
	return text.String()
}
