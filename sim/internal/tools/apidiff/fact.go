package main

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
)

// A fact is one thing that programs may rely on. It is written as "SUBJECT KIND MEMBER: VALUE",
// in which the member and the value may be missing.
type fact struct {
	subject string // a qualified name
	kind    string
	member  string // a field or method of the subject, or an interface that it implements
	value   string // usually a type
}

// key returns the fact without its value. It identifies the fact in another version of the API.
func (f fact) key() string { return strings.TrimSpace(f.subject + " " + f.kind + " " + f.member) }

func (f fact) String() string {
	if f.value == "" {
		return f.key()
	}
	return f.key() + ": " + f.value
}

var factLine = regexp.MustCompile(`^([^ :]+) ([a-z-]+)(?: ([^ :]+))?(?:: (.+))?$`)

func readFacts(file string) (facts []fact, err error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	// An empty file is split into one empty line, which is an error. That is intended: without facts, every API
	// would pass as compatible.
	for i, line := range strings.Split(strings.TrimSpace(string(text)), "\n") {
		parts := factLine.FindStringSubmatch(strings.TrimSpace(line))
		if parts == nil {
			return nil, fmt.Errorf("%s:%d: got %q, want SUBJECT KIND [MEMBER][: VALUE]", file, i+1, line)
		}
		facts = append(facts, fact{parts[1], parts[2], parts[3], parts[4]})
	}
	return facts, nil
}

func writeFacts(file string, facts []fact) error {
	return os.WriteFile(file, []byte(strings.Join(sortedLines(facts), "\n")+"\n"), 0o666)
}

// sortedLines returns each distinct fact as a line.
func sortedLines(facts []fact) (lines []string) {
	for _, f := range facts {
		lines = append(lines, f.String())
	}
	slices.Sort(lines)
	return slices.Compact(lines)
}
