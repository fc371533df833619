package player

import (
	"slices"
	"sync"
	"time"

	"github.com/wlmsim/wlmsim/sim/scenario"
)

// A timetable lists the faults and "end" steps that are planned for each time. A goroutine that is about to end a
// fault looks up in it which other faults start at the same instant; see fault_ties.go. It has planned times
// instead of clock readings, so it also works in a live run, in which nothing is exactly on time. The zero value
// is empty.
type timetable struct {
	mu       sync.Mutex
	instants map[time.Duration]*instant
	current  time.Duration // planned time of the latest step that is a fault or an "end"
}

// An instant has the file's faults and "end" steps that are planned for one time. unstarted lists the faults that
// the player has not tried to start yet.
type instant struct {
	unstarted []*scenario.Action // the faults that the player has not tried to start yet
	started   chan struct{}      // started is closed when unstarted becomes empty.
	endedIDs  []string           // the IDs that the "end" steps name
}

// plan adds one repetition of a step. It ignores a step that neither starts nor ends a fault.
func (t *timetable) plan(at time.Duration, a *scenario.Action) {
	if a.Lasting() == nil && a.End == nil {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.instants == nil {
		t.instants = map[time.Duration]*instant{}
	}
	if t.instants[at] == nil {
		t.instants[at] = &instant{}
	}

	in := t.instants[at]
	if a.End != nil {
		in.endedIDs = append(in.endedIDs, a.End.Of)
		return
	}
	if len(in.unstarted) == 0 {
		in.started = make(chan struct{})
	}
	in.unstarted = append(in.unstarted, a)
}

// markStarted records that the player has tried to start a step, whether or not that succeeded.
func (t *timetable) markStarted(at time.Duration, a *scenario.Action) {
	t.mu.Lock()
	defer t.mu.Unlock()
	in := t.instants[at]
	if in == nil {
		return
	}
	if i := slices.Index(in.unstarted, a); i >= 0 {
		in.unstarted = slices.Concat(in.unstarted[:i], in.unstarted[i+1:]) // Copy it, since snapshots share the old list.
		if len(in.unstarted) == 0 {
			close(in.started)
		}
	}
}

// abandon drops the faults that have not started, so that no goroutine waits for them before it ends another
// fault.
func (t *timetable) abandon() {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, in := range t.instants {
		if len(in.unstarted) > 0 {
			close(in.started)
		}
	}
	t.instants = nil
}

// at returns a snapshot of an instant.
func (t *timetable) at(at time.Duration) instant {
	t.mu.Lock()
	defer t.mu.Unlock()
	if in := t.instants[at]; in != nil {
		return *in
	}
	return instant{}
}

func (t *timetable) setCurrent(at time.Duration) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.current = at
}

func (t *timetable) currentTime() time.Duration {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.current
}
