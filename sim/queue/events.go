package queue

import (
	"time"

	"github.com/wlmsim/wlmsim/internal/minheap"
)

// happening is what an event does.
type happening interface{ happen() }

// action is a rare event.
type action func()

func (a action) happen() { a() }

// timeline has the events to come.
type timeline struct {
	now    time.Duration
	count  uint64
	events minheap.Heap[happening]
}

// after adds an event some time from now.
func (t *timeline) after(d time.Duration, what happening) {
	t.count++
	t.events.Push(t.now+d, t.count, what)
}

// next moves the time to the next event and carries it out. It returns false if there is none.
func (t *timeline) next() bool {
	if len(t.events) == 0 {
		return false
	}
	first := t.events.Pop()
	t.now = first.At
	first.Value.happen()
	return true
}
