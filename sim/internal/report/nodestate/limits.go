package nodestate

import (
	"sort"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/result"
)

// RecordedLimits returns the limits that a group has in a version of the cluster state, if they were recorded.
// The events alone do not show them, because a search to which no limit applies requests no permit.
type RecordedLimits func(group string, version uint64) (limit result.GroupLimit, known bool)

// LimitsOfRun returns the limits that a run has recorded. It returns nil if the result has none.
func LimitsOfRun(r *result.Result) RecordedLimits {
	if r.Timeline == nil || r.Timeline.Limits == nil {
		return nil
	}
	byGroup := map[string][]result.LimitChange{}
	for _, c := range r.Timeline.Limits {
		byGroup[c.Group] = append(byGroup[c.Group], c)
	}
	return func(group string, version uint64) (result.GroupLimit, bool) {
		changes := byGroup[group]
		applied := sort.Search(len(changes), func(i int) bool { return changes[i].Version > version })
		if applied == 0 {
			return result.GroupLimit{Group: group}, true
		}
		return changes[applied-1].GroupLimit, true
	}
}

// limits knows the limits of the groups in each version of the cluster state.
type limits struct {
	recorded RecordedLimits
	// lastRead has, for each group, the limits that searches have used in their requests for permits. It keeps
	// only those of the newest version of the cluster state in which a search has made such a request.
	lastRead map[string]result.LimitChange
}

func newLimits(recorded RecordedLimits) limits {
	return limits{recorded: recorded, lastRead: map[string]result.LimitChange{}}
}

// sawRequest learns a limit from a search's request for a local or a shared permit.
func (l *limits) sawRequest(e *history.Event) {
	read := l.lastRead[e.Group]
	if e.Version < read.Version {
		return
	}
	if e.Version > read.Version {
		read = result.LimitChange{Version: e.Version}
	}
	read.Group, read.By = e.Group, cluster.Attribute(e.Detail)
	if probe.Step(e.Kind) == probe.SharedAsk {
		read.SharedLimit = e.Limit
	} else {
		read.NodeLimit = e.Limit
	}
	l.lastRead[e.Group] = read
}

// publishesNoLimit reports whether the event of a published cluster state says that no limit is in force. It
// returns false for the events of wlmsim's first release, which lack that information.
func publishesNoLimit(e *history.Event) bool {
	v := e.StepValues()
	return e.Detail != "" && (!v.Enabled || !v.Limited)
}

// Limit returns the limits that are in force for a group in the state that a process has published. They are
// unknown if the process has published no state. If limits were not recorded, they are known only if the group
// cannot have any, or if that state is the newest in which a search of the group has requested a permit.
func (t *Tracker) Limit(p *Process, group string) (limit result.GroupLimit, known bool) {
	if !p.Published || p.unlimited || group == cluster.DefaultGroupID {
		return result.GroupLimit{Group: group}, p.Published
	}
	return t.LimitAt(group, p.Version)
}

// LimitAt is [Tracker.Limit] for a version of the cluster state, such as the one that a search has read.
func (t *Tracker) LimitAt(group string, version uint64) (limit result.GroupLimit, known bool) {
	if t.limits.recorded != nil {
		return t.limits.recorded(group, version)
	}
	if read, found := t.limits.lastRead[group]; found && read.Version == version {
		return read.GroupLimit, true
	}
	return result.GroupLimit{Group: group}, false
}
