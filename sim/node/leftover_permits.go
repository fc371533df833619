package node

import "github.com/wlmsim/wlmsim/cluster"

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

// hasLeftoverPermits reports whether shared permits that this node granted are still held, although no
// group in state has a shared limit.
func (n *Node) hasLeftoverPermits(state *cluster.State) bool {
	return !state.Shared() && len(n.throttle.Granted()) > 0
}

// deliverState hands a committed cluster state to the applier. If shared limits or permits exist, it
// also wakes manageMembers, which may have ignored a member's restart because it acted on an outdated
// state. That happens on a new leader that had not yet seen the first shared limit, and so did not
// record the restart. It also happens on a bucket's owner that had not yet seen the removal of the last
// shared limit, and so left it to the leader to record the restart.
func (n *Node) deliverState(next *cluster.State) error {
	if next.Shared() || n.hasLeftoverPermits(next) {
		n.changed.fire()
	}
	if n.config.OnCommit != nil {
		n.config.OnCommit(next)
	}
	return n.applier.Enqueue(next)
}
