package recording

import (
	"slices"
	"time"
)

// maxIdle is longer than failure detection and a publication take.
const maxIdle = time.Minute

// cutIdleTime shortens the periods without a request or fault, by whole seconds, since nodes load their rules
// once a second. It moves the events, lets those in flight last until stop, and returns the latest end.
func cutIdleTime(events []event, stop time.Duration) (end time.Duration) {
	var cut time.Duration
	allowed := time.Second // before the first event
	for i := range events {
		e := &events[i]
		if !e.ended {
			e.to = stop
		}
		cut += max(0, e.from-cut-end-allowed).Truncate(time.Second)
		e.from -= cut
		e.to -= cut
		end, allowed = max(end, e.to), maxIdle
	}
	return end
}

// instants is a sorted list of times.
type instants []time.Duration

func (s instants) countBefore(t time.Duration) int {
	n, _ := slices.BinarySearch(s, t)
	return n
}

func (s instants) anyBetween(from, to time.Duration) bool {
	return s.countBefore(to) > s.countBefore(from)
}

// timeline tells in logarithmic time what else happened during a search.
type timeline struct {
	// turns has the times across which a search must not be moved, because its response could change: a permit
	// was released, or an update or a fault began or ended.
	turns instants
	// These belong to the faults that can make a search wait: pauses, link faults and holds.
	delayStarts, delayEnds instants
}

func newTimeline(events []event) *timeline {
	t := &timeline{}
	for i := range events {
		e := &events[i]
		if e.request == nil {
			t.turns = append(t.turns, e.from)
		}
		if !e.response.Throttled {
			t.turns = append(t.turns, e.to)
		}
		if e.fault != nil && !e.fault.stopsNode() {
			t.delayStarts, t.delayEnds = append(t.delayStarts, e.from), append(t.delayEnds, e.to)
		}
	}
	slices.Sort(t.turns)
	slices.Sort(t.delayEnds)
	return t
}

func (t *timeline) mayHaveDelayed(e *event) bool {
	return t.delayStarts.countBefore(e.to) > t.delayEnds.countBefore(e.from)
}

// unitFor returns a millisecond, which is easy to read, unless rounding to it could move a search across a turn.
func (t *timeline) unitFor(events []event) time.Duration {
	const margin = 2 * time.Millisecond
	for i := range events {
		if e := &events[i]; e.request != nil && t.turns.anyBetween(e.from-margin, e.from+margin) {
			return 10 * time.Microsecond
		}
	}
	return time.Millisecond
}
