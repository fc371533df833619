package world

import (
	"fmt"
	"slices"

	"github.com/wlmsim/wlmsim/sim/internal/player"
	"github.com/wlmsim/wlmsim/sim/scenario"
	"github.com/wlmsim/wlmsim/wlm"
)

// Observe implements [player.Backend].
func (w *world) Observe() scenario.Env {
	return scenario.Env{Stats: ifCreated(w, w.statsOf), Outcomes: ifCreated(w, w.outcomesOf), Permits: ifCreated(w, w.permitsOf), State: w.stateOf, Incomplete: w.incomplete}
}

// up returns the running incarnation of a node, or an error.
func (w *world) up(name string) (*incarnation, error) {
	m := w.member(name)
	if m == nil {
		return nil, fmt.Errorf("unknown node %s", name)
	}
	if l := m.current.Load(); l != nil {
		return l, nil
	}
	return nil, fmt.Errorf("node %s is down", name)
}

// statsOf returns the counters of a group on a node. Without a node, it sums up those
// of all running nodes.
func (w *world) statsOf(node, group string) (scenario.Stats, error) {
	if node != "" {
		l, err := w.up(node)
		if err != nil {
			return scenario.Stats{}, err
		}
		return l.statsOf(group)
	}
	return player.SumStats(running(w.clusterOf(group).members.List()), func(l *incarnation) (scenario.Stats, error) { return l.statsOf(group) })
}

// statsOf returns a node's counters of a group, or zeros if it has none.
func (l *incarnation) statsOf(group string) (scenario.Stats, error) {
	all, err := l.node.Throttle().Stats(nil)
	id := l.m.w.IDs.Group(group)
	i := slices.IndexFunc(all, func(s wlm.GroupStats) bool { return s.ID == id })
	if err != nil || i < 0 {
		return scenario.Stats{}, err
	}
	return scenario.StatsOf(&all[i]), nil
}

// outcomesOf counts the searches that a node coordinated, by outcome: those of all
// groups that had this name, or without a name all searches.
func (w *world) outcomesOf(node, group string) (scenario.Outcomes, error) {
	l, err := w.up(node)
	if err != nil {
		return scenario.Outcomes{}, err
	}
	return l.outcomesOf(group), nil
}

func (l *incarnation) outcomesOf(group string) (total scenario.Outcomes) {
	ids := l.m.w.IDs.AllGroups(group)
	for _, o := range l.node.Coordinator().Outcomes() {
		if group != "" && !slices.Contains(ids, o.Group) {
			continue
		}
		total.Completed += int(o.Completed)
		total.Failed += int(o.Failed)
		total.Throttled += int(o.Throttled)
		total.Cancelled += int(o.Cancelled)
		total.Uncounted += int(o.Uncounted)
	}
	return total
}

func (w *world) permitsOf(node, group string) (scenario.Permits, error) {
	l, err := w.up(node)
	if err != nil {
		return scenario.Permits{}, err
	}
	var permits scenario.Permits
	if w.peaks != nil {
		for _, id := range w.IDs.AllGroups(group) {
			permits.Peak = max(permits.Peak, w.peaks.peak(node, id))
		}
	}
	id := w.IDs.Group(group)
	for _, p := range l.node.Throttle().Permits() {
		if p.Group == id {
			permits.Held, permits.Buckets, permits.Shared = p.Held, p.Buckets, p.Shared
		}
	}
	return permits, nil
}

func (w *world) stateOf(node string) (scenario.NodeState, error) {
	l, err := w.up(node)
	if err != nil {
		return scenario.NodeState{}, err
	}
	n := l.node
	return scenario.NodeState{
		Version: int(n.State().Version()), Leader: n.Leader(),
		RulesVersion: int(n.Coordinator().RulesVersion()), Members: len(alive(n.Members())),
	}, nil
}
