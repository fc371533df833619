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
		isOlder := func(n Node) bool { return slices.Compare(releaseOf(n.version), releaseOf(p.Version)) < 0 }
		switch {
		case p.IsDefault():
			return
		case hasQueue && p.Switches.CheckQueue() == nil:
			d.notes["profile"] = "measured: a group has a request queue"
		case len(d.cluster.Nodes) > 0 && !slices.ContainsFunc(d.cluster.Nodes, isOlder):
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

// waits is what the counters of all request queues show about a measurement.
type waits struct {
	count int64   // the waits that ended during the measurement, and those that still lasted at its end
	mean  float64 // the mean number of searches that waited
}

func (w *watcher) measureWaits() (all waits) {
	for _, g := range w.Groups {
		for _, n := range w.Nodes {
			key := n.id + " " + g.ID
			if sum := sumOf(w.groupStats.increases(key)); sum.seconds > 0 {
				all.count += sum.waits + w.groupStats[len(w.groupStats)-1].counts[key].waiting
				all.mean += float64(sum.millis) / 1000 / sum.seconds // This is Little's law.
			}
		}
	}
	return all
}

// noteWaits records that the durations of the replayed searches include waits in a request queue, unless the counters
// rule that out. They cannot do so for a log, which covers another time than the measurement.
func (d *Draft) noteWaits() {
	c := d.cluster
	hasQueue := slices.ContainsFunc(d.File.Groups, func(g scenario.Group) bool { return g.Queue > 0 && g.NodeLimit > 0 })
	switch wereCounted := d.requests.polled && c.Skipped["group stats"] == ""; {
	case wereCounted:
		d.distortions.count(scenario.LogWaits, int(c.waits.count))
	case hasQueue && !slices.Contains(d.requests.missingFields(), "durations"):
		d.distortions.add(scenario.Distortion{Kind: scenario.LogWaits})
	}
}
