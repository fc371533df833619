package interleave

import (
	"iter"
	"slices"
)

// happensBefore is the partial order of the events of a schedule.
type happensBefore struct {
	events         []event
	columns        int
	firstRedundant int // the events from this index on are redundant

	// clocks has a vector clock for each event so far. Each column holds one more than the index of
	// that thread's last event that happens before.
	clocks [][]int32
}

func (h *happensBefore) ordered(first, second int) bool {
	return int(h.clocks[second][h.events[first].column]) > first
}

// races yields the pairs of conflicting events that nothing else orders, and that could happen in the
// reverse order. Of the redundant events, only those matter that were already waiting for a lock.
func (h *happensBefore) races() iter.Seq2[int, int] {
	return func(yield func(first, second int) bool) {
		for second, e := range h.events {
			firsts := h.add(second)
			waited := e.awaited != lockSide{} && slices.Max(e.enablers) < h.firstRedundant
			if e.forced || second >= h.firstRedundant && !waited {
				continue
			}
			for _, first := range firsts {
				if !yield(first, second) {
					return
				}
			}
		}
	}
}

// add computes the vector clock of the next event, and returns the earlier events that race with it.
func (h *happensBefore) add(index int) (races []int) {
	e := &h.events[index]
	clock := make([]int32, h.columns)
	h.clocks = append(h.clocks, clock)
	join := func(earlier int) {
		for column, n := range h.clocks[earlier] {
			clock[column] = max(clock[column], n)
		}
	}
	for _, earlier := range e.enablers {
		join(earlier)
	}
	if e.lastAcquirer >= 0 && !h.ordered(e.lastAcquirer, index) {
		races = append(races, e.lastAcquirer)
	}
	slices.Sort(e.conflicts)
	for _, earlier := range slices.Backward(e.conflicts) {
		if !h.ordered(earlier, index) && !slices.Contains(h.events[earlier].released, e.awaited) {
			races = append(races, earlier)
		}
		join(earlier)
	}
	clock[e.column] = int32(index + 1)
	return races
}

// initials returns who can take the first step of a schedule that reverses a race. That schedule has
// the events between the two that do not depend on first, and then second. The accesses of second may
// change when it moves, so it is an initial only if there are no such events.
func (h *happensBefore) initials(first, second int) (names []choice) {
	var heads []int // the first of those events in each thread
	for i := first + 1; i < min(second, h.firstRedundant); i++ {
		sameThread := func(head int) bool { return h.events[head].column == h.events[i].column }
		if h.ordered(first, i) || slices.ContainsFunc(heads, sameThread) {
			continue
		}
		if !slices.ContainsFunc(heads, func(head int) bool { return h.ordered(head, i) }) {
			names = append(names, h.events[i].name)
		}
		heads = append(heads, i)
	}
	if len(heads) == 0 {
		return []choice{h.events[second].name}
	}
	return names
}
