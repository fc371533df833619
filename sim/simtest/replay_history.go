package simtest

import (
	"fmt"
	"reflect"
	"sync"
)

// runHistory is what the runs of one test, as in a loop over seeds, know of each other. A test only says
// whether it has failed, not when, so a failure belongs to the last run that began before it.
type runHistory struct {
	mu sync.Mutex
	// pending has the replay commands of the runs that have passed since the last one began.
	pending []string
	passed  int  // the runs that have ever been pending
	blamed  bool // a failure has got its replay command
	advised bool // the test has been told why later runs get none
}

// histories maps a test to its *runHistory until the test ends. A TB has no place for such a value.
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

// blame records that a failure has got the replay command of its run.
func (h *runHistory) blame() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.blamed, h.pending = true, nil
}

// explainUnknown is for a run that may have passed or not, because the test had failed before. It gets
// a replay command unless an earlier run is known to have failed. It then gets only a line, which
// shows which of the test's errors are its own.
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
