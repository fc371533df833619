package linear

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"github.com/wlmsim/wlmsim/cluster"
)

// Operation is a write to a group, or a read of all groups. It has the fields of check.Operation, which
// documents them and is converted to it.
type Operation struct {
	Node         string
	Command      cluster.Command // nil for a read
	Call, Return time.Duration
	Err          error
	Group        *cluster.Group
	Groups       []*cluster.Group
}

// forever is later than any time of a run.
const forever = time.Duration(1<<63 - 1)

// Names returns the names of all groups in the operations, sorted.
func Names(ops []Operation) []string {
	var names []string
	for i := range ops {
		if ops[i].Command != nil {
			names = append(names, nameOf(ops[i].Command))
		}
		for _, g := range ops[i].Groups {
			names = append(names, g.Name)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// nameOf returns the name of the group that a command changes. It panics if the command
// does not change a group.
func nameOf(c cluster.Command) string {
	switch c := c.(type) {
	case *cluster.CreateGroup:
		return c.Group.Name
	case *cluster.UpdateGroup:
		return c.Name
	case *cluster.DeleteGroup:
		return c.Name
	}
	panic("check: command " + cluster.KindName(c) + " is not about a group")
}

// outcome says what the response to an operation reveals about the group with one name.
type outcome uint8

const (
	succeeded      outcome = iota // The operation took effect.
	nameConflict                  // The write failed because the group did, or did not, exist.
	outcomeUnknown                // The write may take effect at any later time, or never.
	irrelevant                    // The operation failed in a way that says nothing about the group.
)

// GroupOperation is a read or a write, reduced to what it says about the group with one name.
type GroupOperation struct {
	*Operation
	outcome  outcome
	Returned *cluster.Group // This is the group in the response, or nil if there is none.
	position int            // This is the operation's index in [History.all].
}

// OutcomeUnknown reports whether s is a write that may take effect at any later time, or never.
func (s *GroupOperation) OutcomeUnknown() bool { return s.outcome == outcomeUnknown }

// History has the reads and writes that say something about one group.
type History struct {
	name string
	ops  []GroupOperation // sorted by the times of their requests
	all  []Operation      // the list from which ops was taken
}

// HistoryOf returns the history of the group with a name. A read of all groups counts as a read of each. A failed
// write is included if its error shows that the group did or did not exist. After any other definite failure, such
// as too many groups, the write changed nothing and is left out.
func HistoryOf(name string, ops []Operation) History {
	return History{name: name, ops: operationsOn(name, ops), all: ops}
}

// Len returns the number of operations.
func (h History) Len() int { return len(h.ops) }

// operationsOn returns the reads and writes that say something about the group with a name, sorted
// by the times of their requests.
func operationsOn(name string, ops []Operation) []GroupOperation {
	var history []GroupOperation
	for i := range ops {
		o := &ops[i]
		if o.Command != nil && nameOf(o.Command) != name {
			continue
		}
		s := GroupOperation{Operation: o, outcome: outcomeOf(o), position: i}
		if s.outcome == irrelevant {
			continue
		}
		s.Returned = returnedGroup(o, name)
		history = append(history, s)
	}
	slices.SortStableFunc(history, func(a, b GroupOperation) int { return cmp.Compare(a.Call, b.Call) })
	return history
}

func outcomeOf(o *Operation) outcome {
	clusterErr, isClusterErr := errors.AsType[*cluster.Error](o.Err)
	switch {
	case o.Err == nil:
		return succeeded
	case o.Command == nil:
		return irrelevant
	case !isClusterErr || clusterErr.Kind == cluster.OutcomeUnknown:
		return outcomeUnknown
	case *clusterErr == *errorIfAbsent(o.Command) || *clusterErr == *errorIfPresent(o.Command):
		return nameConflict
	}
	return irrelevant
}

// errorIfAbsent returns the error that a command gives if the group that it names does not exist.
// If the command would succeed, the result is an empty error, not nil.
func errorIfAbsent(c cluster.Command) *cluster.Error { return errorIn(cluster.Empty(), c) }

func errorIfPresent(c cluster.Command) *cluster.Error {
	create, ok := c.(*cluster.CreateGroup)
	if !ok {
		return &cluster.Error{}
	}
	with, err := cluster.Apply(cluster.Empty(), create)
	if err != nil {
		return &cluster.Error{}
	}
	return errorIn(with, c)
}

func errorIn(s *cluster.State, c cluster.Command) *cluster.Error {
	_, err := cluster.Apply(s, c)
	if clusterErr, ok := errors.AsType[*cluster.Error](err); ok {
		return clusterErr
	}
	return &cluster.Error{}
}

func returnedGroup(o *Operation, name string) *cluster.Group {
	if o.Command != nil {
		return o.Group
	}
	for _, g := range o.Groups {
		if g.Name == name {
			return g
		}
	}
	return nil
}
