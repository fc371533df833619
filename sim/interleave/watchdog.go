package interleave

import (
	"fmt"
	"regexp"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/wlmsim/wlmsim/internal/goruntime/gotest"
)

// hangSeconds is how long a goroutine may run, in real time, without reaching a preemption point before
// the test fails as a hang.
const hangSeconds = 10

// maxStacksBytes bounds the dump of all goroutines' stacks, in which stackOf looks for the one that hangs. The
// dump includes the goroutines that earlier schedules have left blocked, so it can be large.
const maxStacksBytes = 16 << 20

// progress identifies the schedule, step and goroutine that are running, for detecting and reporting a
// hang.
type progress struct {
	schedules, steps int
	goroutine        uint64
	deviations       schedule
}

// watchdog fails the test if a goroutine never reaches its next preemption point, for example because
// it loops forever or waits for I/O.
type watchdog struct {
	// lines and logged carry the request and the response of [watchdog.log].
	lines  chan string
	logged chan struct{}

	mu   sync.Mutex
	last progress
	// moved is true if a new step has begun since the watchdog's last check.
	moved bool
	// result, unless it is nil, is a failure that has already been found, and is reported instead of a
	// later hang.
	result *result
}

func (w *watchdog) note(p progress) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.moved = w.moved || p.steps != w.last.steps || p.schedules != w.last.schedules
	w.last = p
}

// keep saves a failure that has been found, so that the failure is still reported if a rerun hangs.
func (w *watchdog) keep(r result) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.result = &r
}

// forget discards the failure that [watchdog.keep] has saved, so that a later hang is reported as a
// hang.
func (w *watchdog) forget() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.result = nil
}

// log passes a line to the goroutine in [watchdog.watch], and waits until that goroutine has logged it. The
// exploring goroutine must not call t.Log itself. A blocked standard output would then look like a hang, and an
// exploration that the watchdog has abandoned could log after its test has ended.
func (w *watchdog) log(line string) {
	w.lines <- line
	<-w.logged
}

// watch calls explore in another goroutine and returns its result. If no new step begins for hangSeconds, watch
// abandons that goroutine and returns a failure. Under a debugger, watch never reports a hang, because the user
// may pause at a breakpoint for any length of time.
func (w *watchdog) watch(t testing.TB, explore func() result) result {
	t.Helper()
	w.lines, w.logged = make(chan string), make(chan struct{})
	done := make(chan result, 1)
	go func() { done <- explore() }()

	// Count ticks instead of setting a deadline, so that time in which the process is suspended is not taken for a
	// hang. The interval is short, so that a process that seldom gets CPU time misses most ticks, and is not taken
	// to hang either.
	const tick = 20 * time.Millisecond
	const hangTicks = int(hangSeconds * time.Second / tick)
	ticks := time.Tick(tick)
	for stalledTicks := 0; stalledTicks < hangTicks; {
		select {
		case r := <-done:
			return r
		case line := <-w.lines:
			t.Log(line)
			w.logged <- struct{}{}
		case <-ticks:
		}

		stalledTicks++
		w.mu.Lock()
		if w.moved {
			stalledTicks = 0
			w.moved = false
		}
		w.mu.Unlock()
		if stalledTicks == hangTicks && gotest.UnderDebugger() {
			stalledTicks = 0
		}
	}

	// Lock the mutex, and deliberately never unlock it. If the hung goroutine recovers, the abandoned exploration
	// then blocks at its next call of [watchdog.note], instead of running on after the test has ended.
	w.mu.Lock()
	if w.result != nil {
		return *w.result
	}

	stack := stackOf(w.last.goroutine)
	text := fmt.Sprintf("a goroutine has not reached a preemption point for %d seconds. %s\n\n%s",
		hangSeconds, causeOfHang(stack), stack)
	return result{schedules: w.last.schedules, failure: &failure{kind: hang, text: text, schedule: w.last.deviations.compact()}}
}

// These patterns match the header of a stack trace whose goroutine waits for a channel or WaitGroup
// from outside the test body. For an object created inside the body, the runtime adds "(durable)" to
// the header, which does not match.
var (
	waitsForChannel   = regexp.MustCompile(`^goroutine .*?\[(chan send|chan receive|select)[],]`)
	waitsForWaitGroup = regexp.MustCompile(`^goroutine .*?\[sync\.WaitGroup\.Wait[],]`)
)

// causeOfHang returns the likely cause of a hang and advice for the user, given the hung goroutine's
// stack trace.
func causeOfHang(stack string) string {
	switch {
	case waitsForChannel.MatchString(stack):
		return "It waits for a channel that was created outside the test body, perhaps in a package-level variable. " +
			"That cannot be explored: create the channel inside the test body."
	case waitsForWaitGroup.MatchString(stack):
		return "It waits for a WaitGroup that counts goroutines outside the test body. That cannot be explored: start them inside the test body."
	}
	cause := "It loops without reaching a preemption point, or waits for something outside the test body, such as I/O or a lock. Such a wait cannot be explored."
	if !reportsAtomics() {
		cause += " This build cannot preempt at functions such as atomic.AddInt32. To change that, " + howToReportAtomics + "."
	}
	return cause
}

func stackOf(goroutine uint64) string {
	all := make([]byte, maxStacksBytes)
	for one := range strings.SplitSeq(string(all[:runtime.Stack(all, true)]), "\n\n") {
		if strings.HasPrefix(one, fmt.Sprintf("goroutine %d ", goroutine)) {
			return strings.TrimSpace(one)
		}
	}
	return "Its stack is not available."
}
