package check

import (
	"cmp"
	"iter"
	"reflect"
	"slices"

	"github.com/wlmsim/wlmsim/cluster"
)

// linearization searches for a sequential order of the operations on one group that explains their
// responses. It is Wing and Gong's backtracking search, with Lowe's cache of dead ends.
//
// That search is exponential in the number of concurrent operations, and a lagging node makes dozens of
// them concurrent. Two rules avoid most of that work, and neither loses a valid order:
//
//  1. An operation that changes nothing is placed as soon as it may come next and fits the state. In any
//     valid order it can be moved forward to that place, so only the order of the writes is a choice.
//  2. No write may replace a revision of the group that an unplaced read has seen, unless an unplaced
//     write can bring that revision back.
type linearization struct {
	name      string
	history   []groupOperation // The operations are sorted by the times of their requests.
	stepsLeft *int

	placed   []byte                      // This is a bit set of indices into history.
	required int                         // This counts the unplaced operations whose outcome is known.
	readers  map[revision]int            // This counts the unplaced reads that saw each revision.
	writers  map[revision]int            // This counts the unplaced writes that can produce each revision.
	deadEnds map[string][]*cluster.Group // For a value of placed, these states lead to no valid order.
}

// revision is the part of a group's state that the last write alone determines. Different states may have
// the same revision, which only makes rule 2 of [linearization] apply less often.
type revision struct {
	exists    bool
	updatedAt int64
}

func revisionOf(g *cluster.Group) revision {
	if g == nil {
		return revision{}
	}
	return revision{exists: true, updatedAt: g.UpdatedAt}
}

// revision returns the revision that a read saw, or that a write produces if it takes effect.
func (s *groupOperation) revision() revision {
	switch c := s.Command.(type) {
	case *cluster.CreateGroup:
		return revisionOf(&c.Group)
	case *cluster.UpdateGroup:
		return revision{exists: true, updatedAt: c.UpdatedAt}
	case *cluster.DeleteGroup:
		return revision{}
	}
	return revisionOf(s.returned)
}

func (s *groupOperation) changesNothing() bool { return s.Command == nil || s.outcome == nameConflict }

func newLinearization(history []groupOperation, name string, stepsLeft *int) *linearization {
	l := &linearization{
		name:      name,
		history:   history,
		stepsLeft: stepsLeft,
		placed:    make([]byte, len(history)/8+1),
		readers:   map[revision]int{},
		writers:   map[revision]int{},
		deadEnds:  map[string][]*cluster.Group{},
	}
	for i := range history {
		l.countUnplaced(&history[i], 1)
	}
	return l
}

// complete reports whether the unplaced operations have a valid order that starts in the given state.
// A write whose outcome is unknown may be left out.
func (l *linearization) complete(now groupState) bool {
	for i, s := range l.candidates() {
		if !s.changesNothing() {
			continue
		}
		if _, ok := l.try(now, s); ok {
			l.place(i)
			defer l.unplace(i)
		}
	}
	if l.required == 0 {
		return true
	}
	key := string(l.placed)
	if slices.ContainsFunc(l.deadEnds[key], func(g *cluster.Group) bool { return reflect.DeepEqual(g, now.group) }) {
		return false
	}
	if l.completeWithWrite(now) {
		return true
	}
	l.deadEnds[key] = append(l.deadEnds[key], now.group)
	return false
}

// completeWithWrite is like complete, for the orders that begin with a change of the group.
func (l *linearization) completeWithWrite(now groupState) bool {
	if current := revisionOf(now.group); l.readers[current] > 0 && l.writers[current] == 0 {
		return false
	}
	for _, i := range l.nextWrites() {
		next, ok := l.try(now, &l.history[i])
		if !ok || next == now { // A write of unknown outcome that would fail here need not be placed.
			continue
		}
		l.place(i)
		found := l.complete(next)
		l.unplace(i)
		if found {
			return true
		}
	}
	return false
}

// nextWrites returns the writes that may come next, the most promising first. That is the order of their
// requests, except that successful writes keep the order in which they were listed. A run lists them as
// they were committed, which differs after a pause of the leader. A wrong order here only costs steps.
func (l *linearization) nextWrites() (writes []int) {
	var committed []int
	for i, s := range l.candidates() {
		if s.changesNothing() {
			continue
		}
		writes = append(writes, i)
		if s.outcome == succeeded {
			committed = append(committed, i)
		}
	}
	slices.SortFunc(committed, func(a, b int) int { return cmp.Compare(l.history[a].position, l.history[b].position) })
	for slot, i := range writes {
		if l.history[i].outcome == succeeded {
			writes[slot], committed = committed[0], committed[1:]
		}
	}
	return writes
}

// candidates iterates over the unplaced operations that may come next, because no other one returned
// before their request. If the caller places one, those that only it held back follow in the same pass.
func (l *linearization) candidates() iter.Seq2[int, *groupOperation] {
	return func(yield func(int, *groupOperation) bool) {
		firstReturn := forever
		for i := range l.history {
			if l.isPlaced(i) {
				continue
			}
			s := &l.history[i]
			if s.Call > firstReturn || !yield(i, s) {
				return
			}
			if !l.isPlaced(i) && s.outcome != outcomeUnknown {
				firstReturn = min(firstReturn, max(s.Call, s.Return))
			}
		}
	}
}

// try is [groupState.after] at the cost of one step. A read of another revision is ruled out for free,
// since each pending read is tried again after every write.
func (l *linearization) try(now groupState, s *groupOperation) (groupState, bool) {
	if *l.stepsLeft == 0 || s.Command == nil && s.revision() != revisionOf(now.group) {
		return now, false
	}
	*l.stepsLeft--
	return now.after(s, l.name)
}

func (l *linearization) isPlaced(i int) bool { return l.placed[i/8]&(1<<(i%8)) != 0 }

func (l *linearization) place(i int) {
	l.placed[i/8] |= 1 << (i % 8)
	l.countUnplaced(&l.history[i], -1)
}

func (l *linearization) unplace(i int) {
	l.placed[i/8] &^= 1 << (i % 8)
	l.countUnplaced(&l.history[i], 1)
}

func (l *linearization) countUnplaced(s *groupOperation, delta int) {
	if s.outcome != outcomeUnknown {
		l.required += delta
	}
	switch {
	case s.Command == nil:
		l.readers[s.revision()] += delta
	case s.outcome != nameConflict:
		l.writers[s.revision()] += delta
	}
}
