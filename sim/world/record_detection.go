package world

import (
	"cmp"
	"slices"

	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/node"
	"github.com/wlmsim/wlmsim/wlm"
)

// failureDetection returns the cluster's choice. A remote cluster without one follows the local one.
func (sc *scenarioCluster) failureDetection() node.FailureDetection {
	return node.FailureDetection(cmp.Or(sc.file.Cluster.FailureDetection, sc.w.file.Cluster.FailureDetection))
}

// detectsFast reports whether the cluster has fast failure detection. An exploration ignores the choice.
func (sc *scenarioCluster) detectsFast() bool {
	return sc.failureDetection() != node.DetectOpenSearch && !sc.w.mode.scheduled
}

// sawVerdict is called when this node takes another for dead, or is deposed. If the process in
// question is running, the timeline shows that, since no step explains what follows.
func (inc *incarnation) sawVerdict(v node.Verdict) {
	w := inc.m.w
	m := w.member(v.Node)
	if inc.hasEnded() || m == nil || m.isAbsent() {
		return
	}
	subject := m.current.Load()
	if subject == nil {
		return
	}
	if v.Started != 0 && v.Started != subject.node.Throttle().Started() {
		return
	}
	// A leader whose voters have crashed steps down at once with any failure detection.
	if v.Deposed && !w.majorityRuns(subject.node.Voters()) {
		return
	}

	if !v.Deposed {
		inc.m.cluster.gaveUpNode.Store(true)
		if !inc.m.cluster.detectsFast() {
			inc.m.cluster.tellChecks(history.Event{Kind: history.NodeGivenUp, Node: v.Node})
		}
	}
	w.player.SawVerdict(inc.m.name, v, inc.m.cluster.failureDetection())
}

// majorityRuns reports whether more than half of the named nodes are running.
func (w *world) majorityRuns(names []string) bool {
	running := 0
	for _, name := range names {
		if m := w.member(name); m != nil && m.current.Load() != nil {
			running++
		}
	}
	return running > len(names)/2
}

const gaveUpNote = "after its timeout or cancellation, a search stopped waiting for a node that did not respond. " +
	"OpenSearch would keep waiting, and hold the permit meanwhile. To simulate that, set failure_detection: opensearch under cluster"

// sawGiveUp is called when a search on this node stops waiting for a silent data node.
func (inc *incarnation) sawGiveUp() {
	if !inc.hasEnded() {
		inc.m.w.player.NoteDifference(gaveUpNote)
	}
}

// sawLostRequest is called when the transport fails a request of this node. It shows the player which
// requests the simulated network has lost.
func (inc *incarnation) sawLostRequest(to string, request any) {
	m := inc.m
	if m.w.mode.realTime || !m.cluster.detectsFast() {
		return
	}
	receiver, err := m.w.runningNode(to)
	if err != nil || inc.hasEnded() || !m.w.player.IsFirstLoss(m.name, to) {
		return
	}

	// A node also releases the permit of a failed request, which its owner may never have granted.
	if release, isRelease := request.(wlm.SharedRequest); isRelease && !receiver.countsPermit(release.Permit) {
		return
	}
	m.w.player.SawLostRequest(m.name, to)
}

// countsPermit reports whether this node has granted a shared permit, and has not freed it yet. It copies all
// permits, which is too costly to do for every lost message.
func (inc *incarnation) countsPermit(id string) bool {
	return slices.ContainsFunc(inc.node.Throttle().Granted(), func(r wlm.SharedRequest) bool { return r.Permit == id })
}
