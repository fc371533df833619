package world

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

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
	case m.Word == "outcomes":
		return w.lostOutcomes(m)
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
	if err != nil || w.mode.scheduled || group == cluster.DefaultGroupID || l.node.State().Group(w.IDs.Group(group)) != nil {
		return ""
	}
	return fmt.Sprintf("node %s has no group %s, so its counters read as 0", node, group)
}

// ifCreated makes the metrics of a group absent until it has been created. Go tests,
// which may poll for the group, read zeros.
func ifCreated[T any](w *world, read func(node, group string) (T, error)) func(node, group string) (T, error) {
	return func(node, group string) (T, error) {
		value, err := read(node, group)
		hasGroup := func(l *incarnation) bool { return l.node.State().Group(w.IDs.Group(group)) != nil }
		if err == nil && group != "" && !w.mode.unscripted && len(w.IDs.AllGroups(group)) == 0 && !slices.ContainsFunc(running(w.everyMember()), hasGroup) {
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

// lostOutcomes is like [world.lostCounters] for a node's outcomes, which only a restart resets.
func (w *world) lostOutcomes(m scenario.Metric) string {
	group := strings.Join(m.Names[1:], "") // "" for all groups
	hasCounted := func(l *incarnation) bool { return counted(l.outcomesOf(group), m.Field) }
	if l, err := w.up(m.Names[0]); err != nil || hasCounted(l) || !slices.ContainsFunc(l.m.all(), hasCounted) {
		return ""
	}
	return fmt.Sprintf("outcomes.%s lost counters: the node restarted after it had coordinated searches", strings.Join(m.Names, "."))
}

func (w *world) whyLost(node, group, field string) string {
	ids := w.IDs.AllGroups(group)
	for _, m := range w.clusterOf(group).members.List() {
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
				if o.Group != cluster.DefaultGroupID && slices.Contains(ids, o.Group) && l.node.State().Group(o.Group) == nil && counted(had, field) {
					return "the group was deleted after it had searches"
				}
			}
		}
	}
	return ""
}

// counted reports whether a counter is above 0, or for "" whether any is.
func counted[T scenario.Stats | scenario.Outcomes](s T, field string) bool {
	if field == "" {
		var zero T
		return s != zero
	}
	return scenario.AnswerVars(s)[field] != 0
}
