package linear

import (
	"cmp"
	"iter"
	"reflect"
	"slices"

	"github.com/wlmsim/wlmsim/cluster"
)

// linearization searches for a sequential order of the operations on one group that explains their
// responses. It is Wing and Gong's backtracking search, with Lowe's cache of dead ends. To place an operation
// is to append it to the order that is being built. Backtracking unplaces it.
//
// That search is exponential in the number of concurrent operations, and a lagging node makes dozens of
// them concurrent. Two rules avoid most of that work, and neither loses a valid order:
//
//  1. An operation that changes nothing is placed as soon as it may come next and fits the state. In any
//     valid order it can be moved forward to that place, so only the order of the writes is a choice.
//  2. No write may replace a state of the group that an unplaced read has seen, unless an unplaced
//     write can bring that state back.
//
// Reads are therefore never a choice, and cost no steps of the [Budget]: however many there are, only
// writes can exhaust the search.
type linearization struct {
	name      string
	history   []GroupOperation // The operations are sorted by the times of their requests.
	stepsLeft *int
	// followsList makes the search try all writes in the order in which the caller has listed them, including those
	// of unknown outcome. Otherwise only the successful writes are tried in that order; see
	// [linearization.nextWrites].
	followsList bool

	results  map[revision][]*readResult // This has each distinct result of the reads once.
	resultOf []*readResult              // This has the result of each read, by its index in history.
	writes   map[revision][]int         // These are the indices of the writes that can produce each revision.

	placed   []byte // This is a bit set of indices into history.
	required int    // This counts the unplaced operations whose outcome is known.
	// deadEnds caches failed searches. Its key is a value of placed. The entry has the states of the group from
	// which the remaining operations have no valid order.
	deadEnds map[string][]*cluster.Group
}

// readResult is a state of the group that reads have seen. All reads that saw the same state share one readResult.
// After each write, a pending read can then be compared with the group's state by comparing two pointers.
type readResult struct {
	group    *cluster.Group
	unplaced int // This counts the unplaced reads with this result.
	// writes has the indices of the writes that may produce this state. It is nil until [linearization.canRestore]
	// needs it.
	writes []int
}

// revision is the part of a group's state that depends only on the last write: whether the group exists, and its
// time of update. It links a read to the writes that can have produced its result. Two updates in the same
// millisecond have the same revision, even if they produce different states.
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

// revision returns the revision that a write produces if it takes effect.
func (s *GroupOperation) revision() revision {
	switch c := s.Command.(type) {
	case *cluster.CreateGroup:
		return revisionOf(&c.Group)
	case *cluster.UpdateGroup:
		return revision{exists: true, updatedAt: c.UpdatedAt}
	}
	return revision{}
}

func (s *GroupOperation) changesNothing() bool { return s.Command == nil || s.outcome == nameConflict }

func newLinearization(history []GroupOperation, name string, stepsLeft *int) *linearization {
	l := &linearization{
		name:      name,
		history:   history,
		stepsLeft: stepsLeft,
		results:   map[revision][]*readResult{},
		resultOf:  make([]*readResult, len(history)),
		writes:    map[revision][]int{},
		placed:    make([]byte, len(history)/8+1),
		deadEnds:  map[string][]*cluster.Group{},
	}
	for i := range history {
		switch s := &history[i]; {
		case s.Command == nil:
			l.resultOf[i] = l.addResult(s.Returned)
		case s.outcome != nameConflict:
			l.writes[s.revision()] = append(l.writes[s.revision()], i)
		}
		l.countUnplaced(i, 1)
	}
	return l
}

// findResult returns the [readResult] of the reads that have seen the group in the state g, or nil if no read has.
func (l *linearization) findResult(g *cluster.Group) *readResult {
	for _, r := range l.results[revisionOf(g)] {
		if reflect.DeepEqual(r.group, g) {
			return r
		}
	}
	return nil
}

// addResult is like findResult, but adds the result if it is new.
func (l *linearization) addResult(g *cluster.Group) *readResult {
	r := l.findResult(g)
	if r == nil {
		r = &readResult{group: g}
		l.results[revisionOf(g)] = append(l.results[revisionOf(g)], r)
	}
	return r
}

// complete reports whether the unplaced operations have a valid order that starts in the given state.
// A write whose outcome is unknown may be left out.
func (l *linearization) complete(now groupState) bool {
	seen := l.findResult(now.group)
	for i, s := range l.candidates() {
		fits := s.Command == nil && l.resultOf[i] == seen
		if s.outcome == nameConflict {
			_, fits = l.try(now, s)
		}
		if fits {
			l.place(i)
			defer l.unplace(i)
		}
	}
	if l.required == 0 {
		return true
	}
	if seen != nil && seen.unplaced > 0 && !l.canRestore(seen, now) {
		return false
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

// canRestore reports whether an unplaced write may bring back the current state after another write has replaced
// it. seen is the result of the reads that saw the current state. An update only overwrites fields, so it can
// produce this state only if applying it to this state changes nothing. Any creation or deletion with the right
// revision is assumed to be able to produce it.
func (l *linearization) canRestore(seen *readResult, now groupState) bool {
	if seen.writes == nil {
		seen.writes = []int{}
		for _, i := range l.writes[revisionOf(now.group)] {
			if _, updates := l.history[i].Command.(*cluster.UpdateGroup); updates {
				next, ok := l.try(now, &l.history[i])
				if !ok || !reflect.DeepEqual(next.group, now.group) {
					continue
				}
			}
			seen.writes = append(seen.writes, i)
		}
	}
	return slices.ContainsFunc(seen.writes, func(i int) bool { return !l.isPlaced(i) })
}

// completeWithWrite is like [linearization.complete], but tries only the orders whose next operation is a write
// that changes the group.
func (l *linearization) completeWithWrite(now groupState) bool {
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

// nextWrites returns the writes that may come next, the most promising first. That is the order of their requests,
// except that successful writes keep the order in which they were listed. A run lists the writes in the order of
// their commits, which can differ from the order of their requests after a pause of the leader. With l.followsList,
// all writes keep the listed order. A wrong order here only costs steps.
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

	asListed := func(a, b int) int { return cmp.Compare(l.history[a].position, l.history[b].position) }
	if l.followsList {
		slices.SortFunc(writes, asListed)
		return writes
	}
	slices.SortFunc(committed, asListed)
	for slot, i := range writes {
		if l.history[i].outcome == succeeded {
			writes[slot], committed = committed[0], committed[1:]
		}
	}
	return writes
}

// candidates iterates over the unplaced operations that may come next. An operation may come next unless another
// unplaced operation with a known outcome returned before its request. If the caller places an operation during the
// iteration, the iteration goes on to those that had to wait only for that operation.
func (l *linearization) candidates() iter.Seq2[int, *GroupOperation] {
	return func(yield func(int, *GroupOperation) bool) {
		firstReturn := forever
		for i := range l.history {
			if l.isPlaced(i) {
				continue
			}
			s := &l.history[i]
			if s.Call > firstReturn || !yield(i, s) {
				return
			}
			if !l.isPlaced(i) {
				firstReturn = min(firstReturn, s.latestEffect())
			}
		}
	}
}

// try applies a write with [groupState.after], at the cost of one step.
func (l *linearization) try(now groupState, s *GroupOperation) (groupState, bool) {
	if *l.stepsLeft == 0 {
		return now, false
	}
	*l.stepsLeft--
	return now.after(s, l.name)
}

func (l *linearization) isPlaced(i int) bool { return l.placed[i/8]&(1<<(i%8)) != 0 }

func (l *linearization) place(i int) {
	l.placed[i/8] |= 1 << (i % 8)
	l.countUnplaced(i, -1)
}

func (l *linearization) unplace(i int) {
	l.placed[i/8] &^= 1 << (i % 8)
	l.countUnplaced(i, 1)
}

func (l *linearization) countUnplaced(i, delta int) {
	if l.history[i].outcome != outcomeUnknown {
		l.required += delta
	}
	if r := l.resultOf[i]; r != nil {
		r.unplaced += delta
	}
}
