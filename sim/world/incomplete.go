package world

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/sim/scenario"
	"github.com/wlmsim/wlmsim/wlm"
)

// incomplete implements [scenario.Env.Incomplete]. A metric without a field stands for all.
func (w *world) incomplete(m scenario.Metric) string {
	switch {
	case m.Word == "stats":
		node, group := "", m.Names[len(m.Names)-1]
		if len(m.Names) == 2 {
			node = m.Names[0]
		}
		return cmp.Or(w.lostCounters(node, group, m.Field), w.noCounters(node, group))
	case m.Word == "permits" && m.Field == "peak" && w.peaks != nil:
		for _, id := range w.IDs.AllGroups(m.Names[1]) {
			if _, used := w.peaks.shared.Load(id); used {
				return fmt.Sprintf("peak counts only the permits of node_limit, but group %s also used shared permits: see permits.NODE.%[1]s.shared", m.Names[1])
			}
		}
	}
	return ""
}

// noCounters says that a running node does not have a group, or returns "". In an exploration
// that is a matter of the schedule.
func (w *world) noCounters(node, group string) string {
	l, err := w.up(node)
	if err != nil || w.explorer != nil || group == cluster.DefaultGroupID || l.node.State().Group(w.IDs.Group(group)) != nil {
		return ""
	}
	return fmt.Sprintf("node %s has no group %s, so its counters read as 0", node, group)
}

// ifCreated makes the metrics of a group absent until it has been created. Go tests,
// which may poll for the group, read zeros.
func ifCreated[T any](w *world, read func(node, group string) (T, error)) func(node, group string) (T, error) {
	return func(node, group string) (T, error) {
		value, err := read(node, group)
		has := func(m *member) bool { // a creation that timed out may still commit
			l := m.current.Load()
			return l != nil && l.node.State().Group(w.IDs.Group(group)) != nil
		}
		if err == nil && group != "" && w.body == nil && len(w.IDs.AllGroups(group)) == 0 && !slices.ContainsFunc(w.everyMember(), has) {
			err = scenario.Absent{Reason: "group " + group + " has not been created"}
		}
		return value, err
	}
}

// lostCounters says why a group's counter on a node, or for "" its sum over the running nodes,
// lacks searches that were counted, or returns "". A node's counter that has begun anew is what
// a file about restarts reads on purpose, so only its 0 is reported.
func (w *world) lostCounters(node, group, field string) string {
	const lost = "%s lost counters, as in OpenSearch: %s"
	why := w.whyLost(node, group, field)
	if why == "" {
		return ""
	}
	if node == "" {
		return fmt.Sprintf(lost, "the sum stats."+group, why)
	}
	if now, err := w.statsOf(node, group); err != nil || counted(now, field) {
		return ""
	}
	return fmt.Sprintf(lost, "stats."+node+"."+group, why)
}

func (w *world) whyLost(node, group, field string) string {
	ids := w.IDs.AllGroups(group)
	for _, m := range w.clusterOf(group).list() {
		if node != "" && m.name != node {
			continue
		}
		for _, l := range m.all() {
			if l != m.current.Load() {
				stats, _ := l.node.Throttle().Stats(nil) // the expression itself reports this error
				if slices.ContainsFunc(stats, func(s wlm.GroupStats) bool { return slices.Contains(ids, s.ID) && counted(scenario.StatsOf(&s), field) }) {
					return "a node that had counted searches crashed"
				}
			}
			for _, o := range l.node.Coordinator().Outcomes() { // unlike the counters, they outlive their group
				had := scenario.Stats{
					TotalCompletions: int(o.Completed), TotalRejections: int(o.Failed + o.Throttled),
					TotalCancellations: int(o.Cancelled), TotalThrottled: int(o.Throttled), TotalWouldThrottle: int(o.Completed),
				}
				if slices.Contains(ids, o.Group) && l.node.State().Group(o.Group) == nil && counted(had, field) {
					return "the group was deleted after it had searches"
				}
			}
		}
	}
	return ""
}

// counted reports whether a counter is above 0, or for "" whether any is.
func counted(s scenario.Stats, field string) bool {
	if field == "" {
		return s != scenario.Stats{}
	}
	return scenario.AnswerVars(s)[field] != 0
}
