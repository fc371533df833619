package wlm

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/internal/preempt/atomic"
)

// counters are the statistics of one group on this node.
type counters struct {
	completions, throttled, wouldThrottle, failures atomic.Uint64
	rejections, cancellations                       atomic.Uint64 // for overuse of a resource
	resources                                       [2]resourceCounters
}

// registry is the map from group id to counters, including those of
// DEFAULT_WORKLOAD_GROUP. The applier's goroutine replaces the map as a whole;
// any goroutine may read it.
type registry struct {
	current  atomic.Pointer[map[string]*counters]
	changing atomic.Bool
}

func (r *registry) store(next map[string]*counters) { r.current.Store(&next) }

// allCounters returns the current map. Under counters: plain it fails during a
// change.
func (t *Throttle) allCounters() (map[string]*counters, error) {
	if t.Switches.Counters == CountersPlain && t.counters.changing.Load() {
		return nil, errors.New("the counter map was read during a write")
	}
	return *t.counters.current.Load(), nil
}

// count counts a search over its group's limit. It returns the group whose
// counters it changed: that group, DEFAULT_WORKLOAD_GROUP, or "" for none.
func (t *Throttle) count(group string, add func(*counters)) (countedOn string, err error) {
	all, err := t.allCounters()
	if err != nil {
		return "", err
	}
	countedOn = group
	if all[countedOn] == nil {
		if t.Switches.MissingCounters != MissingDefaultGroup {
			return "", nil
		}
		countedOn = cluster.DefaultGroupID
	}
	if err := t.countFault(group); err != nil {
		return "", err
	}
	add(all[countedOn])
	return countedOn, nil
}

// countFault calls [Config].CountFault and turns a panic into an error.
func (t *Throttle) countFault(group string) (err error) {
	if t.CountFault == nil {
		return nil
	}
	defer func() {
		if v := recover(); v != nil {
			err = fmt.Errorf("panic: %v", v)
		}
	}()
	return t.CountFault(group)
}

// updateGroups creates the counters of new groups, then deletes those of deleted
// groups. Each is a separate change of the map, so an explorer can pause between
// them.
func (t *Throttle) updateGroups(next *cluster.State) {
	now := *t.counters.current.Load()
	for _, g := range next.Groups() {
		if now[g.ID] == nil {
			t.changeMap(g.ID, func(m map[string]*counters) { m[g.ID] = &counters{} })
		}
	}
	for _, id := range deletedGroups(now, next) {
		t.changeMap(id, func(m map[string]*counters) { delete(m, id) })
	}
}

// deletedGroups returns the groups that have counters and are not in next, sorted.
func deletedGroups(now map[string]*counters, next *cluster.State) []string {
	var ids []string
	for id := range now {
		if id != cluster.DefaultGroupID && next.Group(id) == nil {
			ids = append(ids, id)
		}
	}
	slices.Sort(ids)
	return ids
}

// changeMap changes the map for one group. Under counters: plain, reads fail from
// before the first step until after the second.
func (t *Throttle) changeMap(group string, edit func(map[string]*counters)) {
	next := maps.Clone(*t.counters.current.Load())
	edit(next)
	t.counters.changing.Store(true)
	t.Probe.At(probe.Event{Step: probe.MapWriteBegin, Group: group})
	t.counters.store(next)
	t.Probe.At(probe.Event{Step: probe.MapWriteEnd, Group: group})
	t.counters.changing.Store(false)
}

// countersOf returns the counters of a group, or nil if it has none or they
// cannot be read. The empty id stands for DEFAULT_WORKLOAD_GROUP.
func (t *Throttle) countersOf(group string) *counters {
	if group == "" {
		group = cluster.DefaultGroupID
	}
	all, err := t.allCounters()
	if err != nil {
		t.Log.Warn("finished task was not counted", "group", group, "error", err)
		return nil
	}
	return all[group]
}

// Completed counts a task that has ended, on the coordinator or on a shard. If the
// group has no counters, it is counted for DEFAULT_WORKLOAD_GROUP, as in
// OpenSearch.
func (t *Throttle) Completed(groupID string) {
	if c := t.countersOf(groupID); c != nil {
		c.completions.Add(1)
	} else if c := t.countersOf(cluster.DefaultGroupID); c != nil {
		c.completions.Add(1)
	}
}

// Failed counts a failed search, unless its group has no counters.
func (t *Throttle) Failed(groupID string) {
	if c := t.countersOf(groupID); c != nil {
		c.failures.Add(1)
	}
}

// GroupStats are the counters of a group on this node, since the start of the
// node or the creation of the group.
type GroupStats struct {
	ID          string
	Completions uint64
	// Rejections and Cancellations are those for overuse of CPU or memory.
	Rejections, Cancellations uint64
	CPU, Memory               ResourceStats
	Throttled                 uint64
	// WouldThrottle counts the searches over the limit that ran under monitor:
	// observes. It is nil under monitor: rejects.
	WouldThrottle *uint64 `json:",omitempty"`
	Failures      uint64  // not part of _wlm/stats
}

// ResourceStats are the statistics of one resource of a group.
type ResourceStats struct {
	Current                   float64 // share of the node, when it was last recorded
	Cancellations, Rejections uint64
}

// Stats returns the counters of the given groups, or of all groups if none is
// given, sorted by id. An id without counters is a [cluster.ResourceNotFound]
// error. Under counters: plain it fails during a change of the groups.
func (t *Throttle) Stats(groupIDs []string) ([]GroupStats, error) {
	all, err := t.allCounters()
	if err != nil {
		return nil, fmt.Errorf("read the statistics: %w", err)
	}
	ids := slices.Clone(groupIDs)
	if len(ids) == 0 {
		ids = slices.AppendSeq(make([]string, 0, len(all)), maps.Keys(all))
	}
	slices.Sort(ids)
	ids = slices.Compact(ids)
	stats := make([]GroupStats, 0, len(ids))
	for _, id := range ids {
		c := all[id]
		if c == nil {
			return nil, cluster.Errorf(cluster.ResourceNotFound, "WorkloadGroup with id %s does not exist", id)
		}
		one := GroupStats{
			ID: id, Completions: c.completions.Load(), Throttled: c.throttled.Load(), Failures: c.failures.Load(),
			Rejections: c.rejections.Load(), Cancellations: c.cancellations.Load(),
			CPU: c.resources[0].stats(), Memory: c.resources[1].stats(),
		}
		if t.Switches.Monitor == MonitorObserves {
			one.WouldThrottle = new(c.wouldThrottle.Load())
		}
		stats = append(stats, one)
	}
	return stats, nil
}
