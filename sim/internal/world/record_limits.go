package world

import (
	"maps"
	"slices"
	"sync"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/wlm"
)

// limitLog records how the limits of a cluster's groups change, for the charts of a report. The
// events of searches cannot show that: a search to which no limit applies requests no permit. It is
// safe for concurrent use.
type limitLog struct {
	mu      sync.Mutex
	version uint64                       // version of the newest cluster state that see has recorded
	current map[string]result.GroupLimit // by the ID of the group
	changes []result.LimitChange         // These name their groups by ID; see [limitLog.named].
}

// see records the limits of a state that a node is about to publish, unless it has already recorded
// that state or a later one.
func (l *limitLog) see(switches *wlm.Switches, s *cluster.State) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if s.Version() <= l.version {
		return
	}
	next := map[string]result.GroupLimit{}
	for id := range l.current {
		next[id] = result.GroupLimit{Group: id}
	}
	for _, limit := range result.LimitsInForce(switches, s) {
		next[limit.Group] = limit
	}
	for _, id := range slices.Sorted(maps.Keys(next)) {
		if next[id] != l.current[id] {
			l.changes = append(l.changes, result.LimitChange{Version: s.Version(), GroupLimit: next[id]})
		}
	}
	l.version, l.current = s.Version(), next
}

// named returns the changes with the names of their groups.
func (l *limitLog) named(names map[string]string) []result.LimitChange {
	l.mu.Lock()
	defer l.mu.Unlock()
	all := slices.Clone(l.changes)
	for i := range all {
		all[i].Group = names[all[i].Group]
	}
	return all
}
