package simtest

import (
	"fmt"
	"reflect"
	"sync"
)

// runHistory decides which run a failure belongs to, if one test calls Run or Explore several times, as in a loop
// over seeds. A test only says whether it has failed, and not when. So a failure is attributed to the last run
// that began before the failure was noticed.
type runHistory struct {
	mu sync.Mutex
	// pending has the replay commands of runs that have passed, but whose results the test may still reject. The
	// list is emptied when the next run begins; see [runHistory.resolvePending].
	pending []string
	passed  int  // the number of runs that have passed so far
	blamed  bool // A failure has been attributed to a run, and that run's replay command printed.
	advised bool // The test's log has said why later failures get no replay command.
}

// histories maps a test to its *runHistory until the test ends. The map is global, because a value cannot be
// attached to a TB.
var histories sync.Map

// historyOf returns the history of a test, and arranges that a failure after its last run gets a replay command.
func historyOf(t TB) *runHistory {
	t.Helper()
	h := &runHistory{}
	c, ok := t.(interface{ Cleanup(func()) })
	if !ok {
		return h
	}
	if reflect.ValueOf(t).Comparable() {
		if earlier, ok := histories.LoadOrStore(t, h); ok {
			return earlier.(*runHistory)
		}
		c.Cleanup(func() { histories.Delete(t) })
	}
	c.Cleanup(func() {
		t.Helper()
		h.resolvePending(t)
	})
	return h
}

// addPending keeps the replay command of a run that has passed, since the test may still reject its result.
func (h *runHistory) addPending(replay string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.passed++
	if h.passed > 1 {
		replay += fmt.Sprintf("\n\tthis was run %d of the test; if the failed assertion is about an earlier run, replay with that run's seed instead", h.passed)
	}
	h.pending = append(h.pending, replay)
}

// resolvePending prints the pending replay commands if the test has failed, and otherwise drops them.
func (h *runHistory) resolvePending(t TB) {
	t.Helper()
	h.mu.Lock()
	pending := h.pending
	h.pending = nil
	h.mu.Unlock()
	if !hasFailed(t) {
		return
	}
	for _, replay := range pending {
		h.blame()
		explain(t, "the test failed after this run\n"+replay)
	}
}

// blame records that the caller prints a replay command for a failure, and drops the pending commands of other
// runs.
func (h *runHistory) blame() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.blamed, h.pending = true, nil
}

// explainUnknown is called after a run that began when the test had already failed. There is then no way to tell
// whether an assertion has failed during this run too. So explainUnknown prints this run's replay command. But if
// the test's failure has already been attributed to an earlier run (see [runHistory.blame]), it only logs that
// this run has ended, so that a reader can see which of the test's errors belong to which run.
func (h *runHistory) explainUnknown(t TB, run, replay string) {
	t.Helper()
	h.mu.Lock()
	blamed, advised := h.blamed, h.advised
	h.advised = blamed
	h.mu.Unlock()
	if !blamed {
		explain(t, "the test had failed before this run\n"+replay)
		return
	}
	explain(t, "end of "+run)
	if !advised {
		explain(t, "a further t.Error in this test gets no replay command: use a subtest for each seed")
	}
}
