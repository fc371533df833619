package interleave

import (
	"fmt"
	"strings"
)

// The kinds of failure.
const (
	assertion    = "failed assertion"
	panicked     = "panic"
	fatalError   = "fatal error"
	deadlock     = "deadlock"
	leak         = "goroutine leak"
	livelock     = "livelock"
	hang         = "hang"
	dataRace     = "data race"
	skipped      = "skip after the first schedule"
	unexplorable = "cannot explore"
)

// failure is how a schedule, or the whole exploration, failed.
type failure struct {
	kind     string
	line     string // of an assertion or panic
	text     string
	schedule schedule
	steps    []step
	log      []string
}

func (f *failure) sameAs(other *failure) bool {
	return other != nil && f.kind == other.kind && f.line == other.line
}

// stuck describes the threads that are left at the end of a schedule.
func (x *execution) stuck() failure {
	kind, summary := deadlock, "no goroutine can run"
	switch {
	case x.bodyReturned():
		kind, summary = leak, "the body has returned, but these goroutines do not end"
	case len(x.steps) >= maxSteps:
		kind, summary = livelock, fmt.Sprintf("no end after %d steps: goroutines spin, or wait forever while a timer repeats, or the test is too long", maxSteps)
	}
	lines := []string{summary}
	for _, t := range x.threads {
		verb := "waits in"
		if x.canRun(t) {
			verb = "keeps running, now before"
		}
		lines = append(lines, fmt.Sprintf("  %v %s %v", t.name, verb, x.sites.of(t.record)))
		for _, h := range x.locks.awaitedBy(t) {
			lines = append(lines, "    for "+h.describe(t))
		}
	}
	return failure{kind: kind, text: strings.Join(lines, "\n")}
}

func (h hold) describe(waiter *thread) string {
	switch {
	case h.by == waiter:
		return fmt.Sprintf("itself: it called %v", h.at)
	case h.by.Ended:
		return fmt.Sprintf("%v, which called %v and ended without unlocking", h.by.name, h.at)
	}
	return fmt.Sprintf("%v, which called %v", h.by.name, h.at)
}
