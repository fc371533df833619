package queue

import (
	"time"

	"github.com/wlmsim/wlmsim/internal/minheap"
)

// event is something that happens at one instant of simulated time. The timeline calls fire then.
type event interface{ fire() }

// eventFunc makes a function an [event]. Each use allocates a closure, so the two most frequent types of
// event, [task] and [request], implement the interface themselves.
type eventFunc func()

func (f eventFunc) fire() { f() }

// timeline holds the simulated clock and the events that have not fired yet.
type timeline struct {
	now time.Duration
	// scheduled counts the events that were ever added. It breaks ties, so that simultaneous events
	// fire in the order in which they were scheduled.
	scheduled uint64
	events    minheap.Heap[event]
}

// after schedules e to fire when d of simulated time has passed.
func (t *timeline) after(d time.Duration, e event) {
	t.scheduled++
	t.events.Push(t.now+d, t.scheduled, e)
}

// fireNext advances the clock to the earliest event, which must exist, and fires it.
func (t *timeline) fireNext() {
	first := t.events.Pop()
	t.now = first.At
	first.Value.fire()
}
