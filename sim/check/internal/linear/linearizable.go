package linear

import (
	"errors"
	"reflect"
	"slices"

	"github.com/wlmsim/wlmsim/cluster"
)

// Budget bounds the work of the searches. A step is one attempt to apply a write; reads do not count.
type Budget struct {
	// Steps is the number of steps left for the full backtracking search. All histories share it, and each
	// subtracts the steps that it uses.
	Steps int
	// ListedOrderSteps is the number of extra steps that each history gets for a first search, which tries its
	// writes in the order in which they were listed.
	ListedOrderSteps int
}

// Linearizable reports whether some sequential order of the operations explains all their responses. If the
// backtracking search is needed, and b.Steps reaches 0 before it finds an order, decided is false.
func (h History) Linearizable(b *Budget) (ok, decided bool) {
	if h.explainedByCallOrder() {
		return true, true
	}
	if hasStaleRead(h.ops) {
		return false, true
	}
	if h.explainedByListedOrder(b.ListedOrderSteps) {
		return true, true
	}
	ok = newLinearization(h.ops, h.name, &b.Steps).complete(groupState{state: cluster.Empty()})
	return ok, ok || b.Steps > 0
}

// explainedByCallOrder reports whether applying the operations in the order of their requests
// explains all responses. It usually does, which saves the search for another order.
func (h History) explainedByCallOrder() bool {
	now, ok := groupState{state: cluster.Empty()}, true
	for i := range h.ops {
		if now, ok = now.after(&h.ops[i], h.name); !ok {
			return false
		}
	}
	return true
}

// explainedByListedOrder searches briefly for a valid order, trying the writes as they were listed. It helps with
// writes of unknown outcome. When a leader is deposed, all writes that are waiting for it are lost. The full
// search would try every subset of those writes before it tried leaving them all out.
//
// The list is only a hint, since each order is checked against the responses. A bad hint must not make the full
// search inconclusive, so this search has its own budget of steps.
func (h History) explainedByListedOrder(steps int) bool {
	if !slices.ContainsFunc(h.ops, func(s GroupOperation) bool { return s.outcome == outcomeUnknown }) {
		return false
	}
	l := newLinearization(h.ops, h.name, &steps)
	l.followsList = true
	return l.complete(groupState{state: cluster.Empty()})
}

// groupState is the state of one group while the linearizability check replays operations one at a
// time. group is the group, or nil while it does not exist. state is a cluster state that contains
// no other group.
type groupState struct {
	state *cluster.State
	group *cluster.Group
}

// after applies an operation to state n and returns the resulting state. It also reports whether
// the operation, run in state n, could have given the response that its client really got.
func (n groupState) after(s *GroupOperation, name string) (groupState, bool) {
	if s.Command == nil {
		return n, reflect.DeepEqual(n.group, s.Returned)
	}
	state, err := cluster.Apply(n.state, s.Command)
	if err != nil {
		clusterErr, _ := errors.AsType[*cluster.Error](err)
		reported, _ := errors.AsType[*cluster.Error](s.Err)
		sameConflict := s.outcome == nameConflict && clusterErr != nil && *clusterErr == *reported
		return n, s.outcome == outcomeUnknown || sameConflict
	}
	next := groupState{state, state.GroupNamed(name)}
	sameGroup := s.outcome == succeeded && (s.Returned == nil || reflect.DeepEqual(next.group, s.Returned))
	return next, s.outcome == outcomeUnknown || sameGroup
}
