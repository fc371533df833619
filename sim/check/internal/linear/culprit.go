package linear

import (
	"cmp"
	"slices"
	"sort"
	"time"
)

// Culprit returns the first operation that cannot be linearized, such as a read that returns a deleted group.
// It finds that operation by binary search, as the last response of the shortest prefix of the history that is
// not linearizable. It returns nil if it finds no such prefix within the budget.
func (h History) Culprit(b *Budget) *GroupOperation {
	ends := make([]time.Duration, 0, len(h.ops))
	for i := range h.ops {
		if h.ops[i].outcome != outcomeUnknown {
			ends = append(ends, h.ops[i].Return)
		}
	}
	slices.Sort(ends)
	i := sort.Search(len(ends), func(i int) bool {
		ok, decided := h.until(ends[i]).Linearizable(b)
		return !ok && decided
	})
	for j := range h.ops {
		if s := &h.ops[j]; i < len(ends) && s.outcome != outcomeUnknown && s.Return == ends[i] {
			return s
		}
	}
	return nil
}

// until returns the operations that had begun by time at, as they were known at that time.
// Those that were still in progress are treated as follows:
//
//   - A read is left out.
//   - A write that later failed with a [nameConflict] is left out.
//   - Any other write gets an unknown outcome.
func (h History) until(at time.Duration) History {
	var early []GroupOperation
	for _, s := range h.ops {
		switch {
		case s.Call > at, s.Return > at && (s.Command == nil || s.outcome == nameConflict):
			continue
		case s.Return > at:
			s.outcome = outcomeUnknown
		}
		early = append(early, s)
	}
	h.ops = early
	return h
}

// WritesAround returns the writes to the group whose effects culprit could have seen, in the order of their
// requests. culprit is the result of [History.Culprit].
//
// The result has the writes that overlap culprit, and the earlier writes that no successful write has certainly
// replaced. A write with an unknown outcome overlaps everything after it. A write that failed is included too,
// since the bug can be that it took effect anyway.
func (h History) WritesAround(culprit *GroupOperation) (writes []*GroupOperation) {
	replacedBefore := time.Duration(-1)
	for i := range h.all {
		o := &h.all[i]
		if o == culprit.Operation || o.Command == nil || nameOf(o.Command) != h.name || o.Call > culprit.Return {
			continue
		}
		writes = append(writes, &GroupOperation{Operation: o, outcome: outcomeOf(o), Returned: o.Group})
		if o.Err == nil && o.Return < culprit.Call {
			replacedBefore = max(replacedBefore, o.Call)
		}
	}
	slices.SortStableFunc(writes, func(a, b *GroupOperation) int { return cmp.Compare(a.Call, b.Call) })
	return slices.DeleteFunc(writes, func(s *GroupOperation) bool {
		return s.outcome != outcomeUnknown && s.Return < replacedBefore
	})
}
