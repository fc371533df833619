package interleave

import "slices"

// sleeper is an entry of a sleep set: a goroutine's next step, which an earlier schedule has already
// tried at an earlier decision. Until a conflicting step runs, taking this step would only lead to
// schedules that are equivalent to earlier ones.
type sleeper struct {
	name     choice
	accesses []access

	// numberedObjects is how many objects, such as locks and channels, had been accessed when the step was tried.
	// A [trace] numbers objects in the order of their first access, so an object that is first accessed later may
	// have another number in another schedule. To be safe, [sleeper.conflicts] treats all numbers from
	// numberedObjects on as the same object.
	numberedObjects int
}

// learn adds the objects that the step accessed in one run to s.accesses. Runs can differ if the step
// contains a select, since each case may access other objects.
func (s *sleeper) learn(e event) {
	for _, a := range e.accesses {
		if !slices.Contains(s.accesses, a) {
			s.accesses = append(s.accesses, a)
		}
	}
}

func (s *sleeper) conflicts(e *event) bool {
	return slices.ContainsFunc(s.accesses, func(a access) bool {
		return slices.ContainsFunc(e.accesses, func(b access) bool {
			return (a.write || b.write) && min(a.object, s.numberedObjects) == min(b.object, s.numberedObjects)
		})
	})
}

// sleepSet holds the steps that the running schedule need not take next, because earlier schedules have
// covered those orderings. A step leaves the set ("wakes") when a conflicting step runs.
type sleepSet struct {
	sleepers []sleeper
	// seen is how many of the schedule's events have been checked for conflicts with the steps in the
	// set.
	seen int
	// wokenBy maps a goroutine that has left the sleep set to the index of the conflicting event that
	// removed it. The entry is deleted when the goroutine runs.
	wokenBy map[choice]int
	// redundant is true once the schedule has had to take a step that was in this [sleepSet], and so was already
	// covered. The rest of the schedule is then equivalent to a schedule that has already run.
	redundant bool
}

func (s *sleepSet) has(c choice) bool {
	return slices.ContainsFunc(s.sleepers, func(other sleeper) bool { return other.name == c })
}

// advance removes from the sleep set every step that conflicts with one of the new events.
//
// The test for conflicts is conservative, so it can remove a step that is really independent. When the removed
// step runs, advance therefore adds the event that removed it to the step's event.conflicts. The search for races
// (see [happensBefore]) then sees the same conflicts as the sleep set. Otherwise the search could assume that it
// has already tried two steps in the opposite order, and miss schedules.
func (s *sleepSet) advance(events []event) {
	for ; s.seen < len(events) && !s.redundant; s.seen++ {
		e := &events[s.seen]
		if s.has(e.name) {
			s.redundant = true
			return
		}
		if by, woken := s.wokenBy[e.name]; woken {
			e.conflicts = append(e.conflicts, by)
			delete(s.wokenBy, e.name)
		}
		s.sleepers = slices.DeleteFunc(s.sleepers, func(other sleeper) bool {
			wakes := other.conflicts(e)
			if wakes {
				s.wokenBy[other.name] = s.seen
			}
			return wakes
		})
	}
}
