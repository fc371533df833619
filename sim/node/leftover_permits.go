package node

import (
	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/gossip"
)

// reclaimAfterUnrecordedRestarts frees the shared permits that this node granted to processes that have
// since restarted. Normally a bucket's owner learns of a restart from the cluster state. But the leader
// records restarts there only while a group has a shared limit, and permits may still be held after the
// last such limit was removed. In that case, the start times that gossip announces are used instead.
func (n *Node) reclaimAfterUnrecordedRestarts() {
	if !n.hasLeftoverPermits(n.replica.State()) {
		return
	}
	for _, m := range n.gossip.Members() {
		n.throttle.ReclaimBefore(m.Name, m.Started)
	}
}

// reclaimAfterUnrecordedEnds frees the shared permits of processes that have ended, but that no later cluster
// state will remove, because an earlier one has. Such a process got its permits while it waited for its return,
// or by a request that its removal overtook.
func (n *Node) reclaimAfterUnrecordedEnds() {
	seen := map[string]bool{}
	for _, r := range n.throttle.Granted() {
		if seen[r.Node] {
			continue
		}
		seen[r.Node] = true
		started := n.gossip.LastEnded(r.Node)
		if started == 0 {
			continue
		}
		state := n.State()
		if !isMember(state, r.Node) || state.Node(r.Node).Started > started {
			n.throttle.ReclaimBefore(r.Node, started+1)
		}
	}
}

// foundSilent is called when gossip has declared a silent member dead. If the cluster state has removed that
// member already, no state will free its shared permits, so the verdict does. OpenSearch would have admitted
// the member as soon as it was back, and would now remove it again.
func (n *Node) foundSilent(m gossip.Member) {
	n.reportSilent(m)
	if isMember(n.State(), m.Name) {
		return
	}
	if w, watches := n.config.Witness.(verdictWitness); watches {
		w.FoundSilent(m.Name)
	}
	n.throttle.ReclaimBefore(m.Name, m.Started+1)
}

// isMember reports whether a cluster state has a node, and does not mark it as left.
func isMember(state *cluster.State, name string) bool {
	entry := state.Node(name)
	return entry != nil && !entry.Left
}

// hasLeftoverPermits reports whether shared permits that this node granted are still held, although no
// group in state has a shared limit.
func (n *Node) hasLeftoverPermits(state *cluster.State) bool {
	return !state.Shared() && len(n.throttle.Granted()) > 0
}
