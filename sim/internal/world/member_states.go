package world

import "sync/atomic"

// standing says whether a [member] should be in the cluster. The end of the run waits only for those that should.
type standing int32

const (
	// A new member is expectedInCluster, and stays so when it crashes. An absent member returns to this standing
	// when it restarts, when its "leave" step ends, or when it crashes during a temporary leave.
	expectedInCluster standing = iota
	// A member becomes absent when it begins to leave, when its join fails, or through [member.retire]. The final
	// cluster state must not list the node.
	absent
	// An absent member becomes absentWithEntry if it stops without having been removed from the cluster state: its
	// join found the name taken, or a fault made its leave fail. The final cluster state may list the node.
	absentWithEntry
)

func (m *member) isAbsent() bool { return m.standing.Load() != expectedInCluster }

// allowEntry lets the cluster state keep listing an absent node. It does nothing if the node is no longer absent,
// as when it has crashed during its leave and is expected back.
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
