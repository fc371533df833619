package interleave

import "fmt"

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
	hurried  bool // as in execution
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
	for _, t := range x.threads {
		summary += x.describe(t)
	}
	return failure{kind: kind, text: summary}
}

// waiters returns the number of steps of each thread that is blocked.
func (x *execution) waiters() map[*thread]int {
	steps := map[*thread]int{}
	for _, t := range x.threads {
		if !x.canRun(t) {
			steps[t] = t.steps
		}
	}
	return steps
}

// stillWaiting describes the waiters that have taken no step since a failed assertion, which may
// only be the timeout of a deadlock.
func (x *execution) stillWaiting(waiters map[*thread]int) (text string) {
	for _, t := range x.threads {
		if steps, waited := waiters[t]; waited && steps == t.steps && t.name != theBody {
			text += x.describe(t)
		}
	}
	if text == "" || x.failure.kind != assertion {
		return ""
	}
	return "\n\nperhaps a deadlock: these goroutines were blocked then, and stayed blocked" + text
}

// describe says where a thread is and whose locks it awaits, with a line break before each line.
func (x *execution) describe(t *thread) string {
	verb := "waits in"
	if x.canRun(t) {
		verb = "keeps running, now before"
	}
	text := fmt.Sprintf("\n  %v %s %v", t.name, verb, x.sites.of(t.record))
	for _, h := range x.locks.awaitedBy(t) {
		text += "\n    for " + h.describe(t)
	}
	return text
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
