package wlm

import (
	"errors"
	"strings"

	"github.com/wlmsim/wlmsim/cluster"
)

// Limit is the concurrency limit that applies to the searches of a workload group on a node.
type Limit struct {
	NodeLimit, SharedLimit int               // 0 means that no such limit applies.
	By                     cluster.Attribute // By says whether each user or role has a bucket, or the whole group one.
	Monitored              bool              // A search over the limit runs without a permit, instead of getting 429.
	// Queue is how many searches of a bucket may wait for a permit of NodeLimit. It is 0 beside a shared limit and in
	// monitor mode, whatever the group states.
	Queue int
}

// Conditions are the facts about a node, apart from a group's own settings, that decide whether a limit applies
// there. In the zero value, nothing keeps a limit from applying.
type Conditions struct {
	Off bool // Every search skips the throttle.
	// HasOwners reports whether any node can own a shared bucket. If it is nil, one can. It is a function because
	// a running node looks that up only for a group with a shared limit.
	HasOwners func() bool
}

// ConditionsIn returns the conditions on a node that has applied a cluster state, and has notified its listeners.
func ConditionsIn(state *cluster.State) Conditions {
	return Conditions{Off: state.Mode() != cluster.Enabled, HasOwners: state.HasOwners}
}

// These errors, and [InvalidGroupError], say why no limit applies to a group.
var (
	ErrOff     = errors.New("the throttle is off")
	ErrNoLimit = errors.New("the group has no limit")
	ErrNoOwner = errors.New("the group has only a shared limit, and no data node can own its buckets")
)

// InvalidGroupError lists what is wrong with a group's stored settings. A group that was restored from an old
// snapshot can have such settings. They must not block searches, so the group is not throttled.
type InvalidGroupError []string

func (e InvalidGroupError) Error() string { return strings.Join(e, "; ") }

// LimitOf returns the limit that applies to a group on a node, or an error that says why none does. group is nil if
// the node does not know the group.
//
// The throttle and everything that explains it ask this method. Only sim/check works the answer out by itself, so
// that it can find a mistake here.
func (s *Switches) LimitOf(group *cluster.Group, on Conditions) (Limit, error) {
	if on.Off {
		return Limit{}, ErrOff
	}
	if group == nil || group.ID == cluster.DefaultGroupID {
		return Limit{}, ErrNoLimit
	}
	node, shared := group.Throttling.Limits()
	if node+shared == 0 {
		return Limit{}, ErrNoLimit
	}
	if shared > 0 && on.HasOwners != nil && !on.HasOwners() {
		shared = 0
	}
	if faults := group.Faults(s.DimensionKey); len(faults) > 0 {
		return Limit{}, InvalidGroupError(faults)
	}
	if node+shared == 0 {
		return Limit{}, ErrNoOwner
	}
	limit := Limit{
		NodeLimit:   node,
		SharedLimit: shared,
		By:          group.Throttling.Dimension(),
		Monitored:   s.Monitor == MonitorObserves && group.ResiliencyMode == cluster.Monitor,
	}
	if group.Queue != nil && shared == 0 && group.ResiliencyMode != cluster.Monitor && s.CheckQueue() == nil {
		limit.Queue = group.Queue.Size()
	}
	return limit, nil
}
