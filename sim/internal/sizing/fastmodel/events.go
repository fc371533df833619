package fastmodel

import (
	"time"

	"github.com/wlmsim/wlmsim/internal/minheap"
)

// event is something that happens at one instant of simulated time. The [eventQueue] calls fire at that instant.
type event interface{ fire() }

// eventFunc makes a function an [event]. Each use allocates a closure, so the most frequent types of
// event, [task], [request] and [arrival], implement the interface themselves.
type eventFunc func()

func (f eventFunc) fire() { f() }

// eventQueue holds the simulated clock and the events that have not fired yet.
type eventQueue struct {
	now time.Duration
	// scheduled counts the events that were ever added. It breaks ties, so that simultaneous events
	// fire in the order in which they were scheduled.
	scheduled uint64
	events    minheap.Heap[event]
}

// after schedules e to fire when d of simulated time has passed.
func (q *eventQueue) after(d time.Duration, e event) {
	q.scheduled++
	q.events.Push(q.now+d, q.scheduled, e)
}

// fireNext advances the clock to the earliest event, which must exist, and fires it.
func (q *eventQueue) fireNext() {
	first := q.events.Pop()
	q.now = first.At
	first.Value.fire()
}
