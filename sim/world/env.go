package world

import (
	"fmt"
	"slices"
	"strings"

	"github.com/wlmsim/wlmsim/sim/scenario"
	"github.com/wlmsim/wlmsim/wlm"
)

// env returns the current values of everything that expressions can use.
func (w *world) env() scenario.Env {
	loads := map[string]scenario.LoadAnswer{}
	for _, l := range w.loads {
		loads[l.spec.Name] = l.statuses.addTo(l.answer())
	}
	return scenario.Env{
		Answers: w.answers.all(), Loads: loads,
		Stats: w.statsOf, Outcomes: w.outcomesOf, Permits: w.permitsOf, State: w.stateOf,
	}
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
	var total scenario.Stats
	for _, m := range w.list() {
		l := m.current.Load()
		if l == nil {
			continue
		}
		one, err := l.statsOf(group)
		if err != nil {
			return total, err
		}
		total.TotalCompletions += one.TotalCompletions
		total.TotalRejections += one.TotalRejections
		total.TotalCancellations += one.TotalCancellations
		total.TotalThrottled += one.TotalThrottled
		total.TotalWouldThrottle += one.TotalWouldThrottle
	}
	return total, nil
}

// statsOf returns a node's counters of a group, or zeros if it has none.
func (l *incarnation) statsOf(group string) (scenario.Stats, error) {
	if l.m.w.remote != nil {
		return l.m.w.remoteStats(l.m, group)
	}
	all, err := l.node.Throttle().Stats(nil)
	if err != nil {
		return scenario.Stats{}, err
	}
	id := l.m.w.ids.group(group)
	i := slices.IndexFunc(all, func(s wlm.GroupStats) bool { return s.ID == id })
	if i < 0 {
		return scenario.Stats{}, nil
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
	ids := map[string]bool{}
	for _, id := range w.ids.allGroups(group) {
		ids[id] = true
	}
	var total scenario.Outcomes
	for _, o := range l.node.Coordinator().Outcomes() {
		if group != "" && !ids[o.Group] {
			continue
		}
		total.Completed += int(o.Completed)
		total.Failed += int(o.Failed)
		total.Throttled += int(o.Throttled)
		total.Cancelled += int(o.Cancelled)
		total.Uncounted += int(o.Uncounted)
	}
	return total, nil
}

func (w *world) permitsOf(node, group string) (scenario.Permits, error) {
	l, err := w.up(node)
	if err != nil {
		return scenario.Permits{}, err
	}
	var permits scenario.Permits
	if w.peaks != nil {
		for _, id := range w.ids.allGroups(group) {
			permits.Peak = max(permits.Peak, w.peaks.peak(node, id))
		}
	}
	id := w.ids.group(group)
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
	if w.remote != nil {
		return w.remoteState(l.m)
	}
	n := l.node
	return scenario.NodeState{
		Version: int(n.State().Version()), Leader: n.Leader(),
		RulesVersion: int(n.Coordinator().RulesVersion()), Members: len(alive(n.Members())),
	}, nil
}

// mentions reports whether an expression of the file contains a word.
func mentions(f *scenario.File, word string) bool {
	var all []scenario.Expression
	for i := range f.Expect {
		_, e := f.Expect[i].Word()
		all = append(all, e)
	}
	for _, s := range f.Steps {
		all = append(all, s.Expect...)
	}
	return slices.ContainsFunc(all, func(e scenario.Expression) bool { return strings.Contains(string(e), word) })
}
