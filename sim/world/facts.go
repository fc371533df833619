package world

import (
	"time"

	"github.com/wlmsim/wlmsim/sim/check"
)

// facts collects what the checks need at the end of a run.
func (w *world) facts(took time.Duration, unsettled error) *check.Facts {
	f := &check.Facts{
		Incarnations: []check.Incarnation{}, States: []check.NodeState{}, Operations: w.record.operations(),
		Settle: &check.Settle{Bound: w.settleBound(), Took: took, Err: unsettled},
	}
	for _, m := range w.list() {
		for _, l := range m.all() {
			f.Incarnations = append(f.Incarnations, countersOf(l))
		}
	}
	for _, m := range w.expected() {
		if l := m.current.Load(); l != nil {
			f.States = append(f.States, check.NodeState{Node: m.name, State: l.node.State()})
		}
	}
	f.MultiSearches = w.MultiSearches()
	f.Wire = w.Principals.Sightings(w.search)
	return f
}

// countersOf returns the counters of an incarnation.
func countersOf(l *incarnation) check.Incarnation {
	stats, err := l.node.Throttle().Stats(nil)
	return check.Incarnation{
		Node: l.m.name, Number: l.number, Running: l.node.Coordinator().Running(), Entries: l.node.Throttle().Entries(),
		Permits: l.node.Throttle().Permits(), ReleasedAgain: l.node.Throttle().ReleasedAgain(), Stats: stats, StatsErr: err, Outcomes: l.node.Coordinator().Outcomes(),
		IdleBuckets: l.idleBuckets,
	}
}
