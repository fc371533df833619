package world

import "sync/atomic"

// standing says whether the end of the run waits for a [member].
type standing int32

const (
	// expectedInCluster is the standing of a new member, and a crash does not take it away. A restart restores it. So
	// does the end of a leave, or a crash during a leave that has an end.
	expectedInCluster standing = iota
	// absent begins with a leave, a failed join, or [member.retire]. The cluster state must not list the node.
	absent
	// absentWithEntry follows absent if the node stops without its removal: its join found the name taken, or a fault
	// made its leave fail. The cluster state may list it.
	absentWithEntry
)

func (m *member) isAbsent() bool { return m.standing.Load() != expectedInCluster }

// allowEntry lets an absent node stay in the cluster state. One that has crashed meanwhile can be expected back instead.
func (m *member) allowEntry() { m.standing.CompareAndSwap(absent, absentWithEntry) }

// leaveKind says whether an [incarnation] has begun to leave. It changes at most once.
type leaveKind int32

const (
	notLeaving leaveKind = iota
	leavingForGood
	leavingToReturn // The step has a duration or an ID, and its end restarts the node.
)

func (inc *incarnation) isLeaving() bool { return inc.leave.Load() != notLeaving }

// atomicState is an [atomic.Int32] for an enumeration.
type atomicState[T ~int32] struct{ value atomic.Int32 }

func (s *atomicState[T]) Load() T    { return T(s.value.Load()) }
func (s *atomicState[T]) Store(to T) { s.value.Store(int32(to)) }

func (s *atomicState[T]) CompareAndSwap(from, to T) bool {
	return s.value.CompareAndSwap(int32(from), int32(to))
}
