package importer

import (
	"fmt"
	"slices"

	"github.com/wlmsim/wlmsim/sim/scenario"
	"github.com/wlmsim/wlmsim/wlm"
)

// chooseProfile gives the scenario the newest profile that is not newer than any node. A cluster with a request queue
// gets a profile with queues, whatever its nodes report. The default profile is not written.
func (d *Draft) chooseProfile() {
	hasQueue := slices.ContainsFunc(d.cluster.Groups, func(g Group) bool { return g.Queue.Size() > 0 })
	for _, p := range wlm.Profiles() { // The newest is first.
		// A higher major version, such as 7.10, is that of Elasticsearch, or of a node that pretends to be one.
		lacksIt := func(n Node) bool {
			has, wanted := releaseOf(n.version), releaseOf(p.Version)
			return has[0] != wanted[0] || has[1] < wanted[1]
		}
		switch {
		case p.IsDefault():
			return
		case hasQueue && p.Switches.CheckQueue() == nil:
			d.notes["profile"] = "measured: a group has a request queue"
		case len(d.cluster.Nodes) > 0 && !slices.ContainsFunc(d.cluster.Nodes, lacksIt):
			d.notes["profile"] = "measured: the version of the nodes"
		default:
			continue
		}
		d.File.Profile = p.Name
		return
	}
}

// releaseOf returns the major and minor number of a version such as "3.11.0-SNAPSHOT".
func releaseOf(version string) []int {
	release := make([]int, 2)
	_, _ = fmt.Sscanf(version, "%d.%d", &release[0], &release[1]) // An unknown version counts as the oldest.
	return release
}

// countWaits counts the waits in request queues that ended during the measurement, or still lasted at its end.
func (w *watcher) countWaits() (count int) {
	for _, g := range w.Groups {
		for _, n := range w.Nodes {
			key := n.id + " " + g.ID
			if sum := sumOf(w.groupStats.increases(key)); sum.seconds > 0 {
				count += int(sum.waits + w.groupStats[len(w.groupStats)-1].counts[key].waiting)
			}
		}
	}
	return count
}

// noteWaits records that the durations of the replayed searches include waits in a request queue, unless the counters
// rule that out. They cannot do so for a log, which covers another time than the measurement.
func (d *Draft) noteWaits() {
	c := d.cluster
	hasQueue := slices.ContainsFunc(d.File.Groups, func(g scenario.Group) bool { return g.Queue > 0 && g.NodeLimit > 0 })
	switch wereCounted := d.requests.polled && c.Skipped["group stats"] == ""; {
	case wereCounted:
		d.distortions.count(scenario.LogWaits, c.waits)
	case hasQueue && !slices.Contains(d.requests.missingFields(), "durations"):
		d.distortions.add(scenario.Distortion{Kind: scenario.LogWaits})
	}
}
