package interleave

import (
	"fmt"
	"regexp"
	"runtime"
	"strings"
	"sync"
	"time"
)

// A step that takes this many seconds of real time is a hang.
const hangSeconds = 10

const maxStacksBytes = 16 << 20

// progress says where the controller is.
type progress struct {
	schedules, steps int
	goroutine        uint64
	taken            schedule
}

// watchdog ends an exploration in which a thread never returns to the controller.
type watchdog struct {
	mu     sync.Mutex
	last   progress
	moved  bool    // since the watchdog last looked
	result *result // a failure that is being minimized
}

func (w *watchdog) note(p progress) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.moved = w.moved || p.steps != w.last.steps || p.schedules != w.last.schedules
	w.last = p
}

// keep sets the result to return after a hang.
func (w *watchdog) keep(r result) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.result = &r
}

// forget undoes [watchdog.keep].
func (w *watchdog) forget() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.result = nil
}

// watch returns the result of explore, or a hang.
func (w *watchdog) watch(explore func() result) result {
	done := make(chan result, 1)
	go func() { done <- explore() }()
	// Counting ticks, unlike a deadline, tolerates a process that was suspended.
	ticks := time.Tick(time.Second)
	for stalledSeconds := 0; stalledSeconds < hangSeconds; {
		select {
		case r := <-done:
			return r
		case <-ticks:
		}
		stalledSeconds++
		w.mu.Lock()
		if w.moved {
			stalledSeconds = 0
			w.moved = false
		}
		w.mu.Unlock()
	}
	w.mu.Lock() // forever, which stops the controller if the thread does return
	if w.result != nil {
		return *w.result
	}
	stack := stackOf(w.last.goroutine)
	text := fmt.Sprintf("a goroutine has not reached a preemption point for %d seconds. %s\n\n%s", hangSeconds, causeOfHang(stack), stack)
	return result{schedules: w.last.schedules, failure: &failure{kind: hang, text: text, schedule: w.last.taken}}
}

// These match the first line of a stack. A wait for an object of the body is "(durable)" there.
var (
	waitsForChannel   = regexp.MustCompile(`^goroutine .*?\[(chan send|chan receive|select)[],]`)
	waitsForWaitGroup = regexp.MustCompile(`^goroutine .*?\[sync\.WaitGroup\.Wait[],]`)
)

// causeOfHang explains the stack of a goroutine that hangs.
func causeOfHang(stack string) string {
	switch {
	case waitsForChannel.MatchString(stack):
		return "It waits for a channel that was created outside the body, perhaps in a package-level variable. " +
			"That cannot be explored: create the channel inside the body."
	case waitsForWaitGroup.MatchString(stack):
		return "It waits for a WaitGroup that counts goroutines outside the body. That cannot be explored: start them inside the body."
	}
	cause := "It loops without one, or waits for something outside the body, which cannot be explored: I/O, or a lock that is held there."
	if !reportsAtomics() {
		cause += " In this build, function-style atomics are no preemption points: " + howToReportAtomics + "."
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
