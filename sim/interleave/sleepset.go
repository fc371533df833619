package interleave

import "slices"

// sleeper is a step that has been tried at an earlier fork. Until an event conflicts with it, taking
// it would only lead to schedules that are equivalent to earlier ones.
type sleeper struct {
	name     choice
	accesses []access

	// Objects with numbers from known on were new at the fork. They may have other numbers in
	// other schedules, and therefore all count as one.
	known int
}

// learn adds the accesses of one run of the step. A step with a select has several.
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
			return (a.write || b.write) && min(a.object, s.known) == min(b.object, s.known)
		})
	})
}

// sleepSet has the sleepers of the running schedule.
type sleepSet struct {
	sleepers  []sleeper
	seen      int            // the number of events that have been compared with them
	wokenBy   map[choice]int // the event that has woken a sleeper that has not run since
	redundant bool           // only sleepers could run, so the events from seen on show nothing new
}

func (s *sleepSet) has(c choice) bool {
	return slices.ContainsFunc(s.sleepers, func(other sleeper) bool { return other.name == c })
}

// advance wakes the sleepers that conflict with new events.
//
// Since new objects count as one, a sleeper may be woken needlessly. Its next event must then count
// as conflicting with the one that woke it. Otherwise it could pass for the initial of a race that
// has been reversed already, and schedules would be lost.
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
