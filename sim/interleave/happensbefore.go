package interleave

import (
	"iter"
	"slices"
)

// happensBefore computes the happens-before order of one schedule's events, using vector clocks.
//
// As in the literature on partial-order reduction, a race is a pair of conflicting events that could run in
// either order, such as two goroutines that each add to one atomic counter. It is not a data race, and need
// not be a bug.
type happensBefore struct {
	events  []event
	columns int
	// firstRedundant is the index of the event from which this schedule only repeats an ordering that
	// earlier schedules have covered.
	firstRedundant int

	// clocks has a vector clock for each event so far, with one column per goroutine. clocks[e][g] is
	// one more than the index of goroutine g's last event that happens before e, or 0 if there is none.
	clocks [][]int32
}

func (h *happensBefore) ordered(first, second int) bool {
	return int(h.clocks[second][h.events[first].column]) > first
}

// races yields the indexes of each pair of conflicting events that another schedule could run in reverse order,
// because nothing else orders them. It skips a pair whose second event is at index h.firstRedundant or later,
// because earlier schedules have covered that ordering. But it does not skip the pair if the second event acquires
// a lock, and its goroutine was already waiting for that lock before h.firstRedundant.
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

// initials says how another schedule can reverse a race between the events with the indexes first and second. It
// returns the goroutines that could run in place of the first event.
//
// The new schedule would run the events between the two that do not depend on the first event, and then the second
// event. It can begin with any of those in-between events that depends on none of the others.
//
// The goroutine of the second event is returned only if no in-between event qualifies, because the second event
// may access other objects once it runs earlier.
func (h *happensBefore) initials(first, second int) (names []choice) {
	var heads []int // heads has each goroutine's earliest event that does not depend on the event first.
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
