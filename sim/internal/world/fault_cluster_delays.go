package world

import (
	"slices"
	"time"

	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/internal/player/observer"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// stateDelays summarizes the entries of "cluster.delays" that delay the committing or applying of cluster states.
// A starting node waits in these delays for each version that it replays, so the time that it may take to catch up
// must grow with the number of versions; see [world.replayBound]. The zero value means that there are no such
// entries.
type stateDelays struct {
	// perVersion is the sum of the delays' maximum durations. It is an estimate that assumes that a node
	// passes each delay once per version of the cluster state. Some points are reached more or less often:
	// [probe.ApplierNotify] once per listener, and [probe.MapWriteBegin] once per group whose counters are
	// created or deleted.
	perVersion time.Duration
	// hangs is true if one of the delays can last for [SettleBound] or longer. Such a delay is meant to
	// simulate a hang, so the run allows no extra time for it, and perVersion is 0.
	hangs bool
}

func stateDelaysOf(f *scenario.File) (d stateDelays) {
	for step, by := range f.Cluster.Delays {
		if !holdsUpState(probe.Step(step)) {
			continue
		}
		if time.Duration(by.Max) >= SettleBound(f) {
			return stateDelays{hangs: true}
		}
		d.perVersion += time.Duration(by.Max)
	}
	return d
}

func holdsUpState(step probe.Step) bool {
	switch step {
	case probe.ClusterProposed, probe.ApplierReceived, probe.ApplierApply, probe.ApplierPublished, probe.ApplierNotify,
		probe.MapWriteBegin, probe.MapWriteEnd, probe.ApplierNotified:
		return true
	}
	return false
}

// replayBound returns how long "cluster.delays" can keep a starting node from catching up. The node is delayed for
// every version that has been committed so far, and for the versions that are committed while it catches up. The
// bound allows for as many versions again, plus two per node: one that removes it and one that admits it.
func (w *world) replayBound() time.Duration {
	bound := 0.0 // This is a float, because the products can overflow a Duration.
	for _, sc := range w.clusters() {
		if sc.stateDelays.perVersion == 0 {
			continue
		}
		versions := 2 * uint64(len(sc.members.List()))
		if latest := sc.commits.latest(); latest != nil {
			versions += 2 * latest.state.Version()
		}
		bound += float64(versions) * float64(sc.stateDelays.perVersion)
	}
	return time.Duration(min(bound, float64(scenario.MaxRunLength)))
}

// tellDelay tells the invariant checks that this node begins to wait in an entry of "cluster.delays", if that
// entry delays a cluster state. The checks can then allow for the node's lag.
func (inc *incarnation) tellDelay(step probe.Step, wait time.Duration) {
	sc := inc.m.cluster
	if wait == 0 || !holdsUpState(step) || sc.stateDelays.hangs || inc.hasEnded() {
		return
	}
	kind := history.MembersDelayed
	if inc.knowsMembers() {
		kind = history.StateDelayed
	}
	sc.tellChecks(history.Event{Kind: kind, Node: inc.m.name, Fault: history.Fault{Latency: wait}})
}

// knowsMembers reports whether this node has applied the last change of members, and no other such change is under
// way. A delay on such a node must not prolong the time in which the checks tolerate the effects of a join.
// Otherwise a steady stream of delayed updates could make them tolerate violations for a whole run.
func (inc *incarnation) knowsMembers() bool {
	sc := inc.m.cluster
	latest := sc.commits.latest()
	// Compare member.current before using inc.node. While a node is starting, member.current does not point to it
	// yet, and inc.node may not be set.
	if latest == nil || inc.m.current.Load() != inc || inc.node.Applied() < latest.membersVersion {
		return false
	}
	return !slices.ContainsFunc(sc.members.List(), func(m *member) bool { return sc.w.member(m.name).awaitsChange(latest) })
}

// updatesBeforeRemoval is how many other updates may be committed before a stopped node's removal counts as
// overdue. Without this bound, a leader that never removes the node would make the checks tolerate violations
// forever. The admission of a node needs no such bound, since a node that is never admitted fails the invariant
// "settles".
const updatesBeforeRemoval = 3

// awaitsChange reports whether a change of the cluster's members is under way for this node. That is so if the
// node is running, but is not listed in the cluster state or has not caught up. It is also so if the node is down
// but still listed, unless its removal is overdue; see [updatesBeforeRemoval].
func (m *member) awaitsChange(latest *commit) bool {
	entry := latest.state.Node(m.name)
	listed := entry != nil && !entry.Left
	if inc := m.current.Load(); inc != nil {
		return !listed || !inc.node.CaughtUp()
	}
	dueSince := max(m.versionAtStop.Load(), latest.membersVersion)
	return listed && latest.state.Version() <= dueSince+updatesBeforeRemoval
}

// applyClusterDelays activates the delays that the file lists under "cluster.delays", which last
// for the whole run. It also tells the invariant checks about these delays and about the network's
// latency and loss, so that they do not report the resulting late messages as violations.
func (sc *scenarioCluster) applyClusterDelays() {
	configured := func(f history.Fault) { sc.tellChecks(history.Event{Kind: history.Configured, Fault: f}) }
	sc.stateDelays = stateDelaysOf(sc.file)
	configured(linkFaultType(&sc.file.Cluster.Network))
	for step, by := range sc.file.Cluster.Delays {
		configured(history.Fault{Kind: history.FaultKind(step)})
		sc.delays.Add(&delay{node: scenario.All, step: probe.Step(step), by: by, effect: &observer.Effect{}})
		sc.mayDelaySteps = true
	}
}

// warnOfUnusedDelays adds a warning for each entry of the file's "cluster.delays" that never
// delayed a goroutine.
func (sc *scenarioCluster) warnOfUnusedDelays() {
	for _, d := range sc.delays.List() {
		if d.node == scenario.All && (d.by.Max == 0 || !d.effect.WasHit()) {
			path := "cluster.delays." + string(d.step)
			sc.w.ledger.Warn(path, "%s had no effect: nothing waited at this step; if that is intended, use a delay step with allow_no_effect: true", path)
		}
	}
}
