package world

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/wlmsim/wlmsim/cluster/gossip"
	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/result"
)

// A node is replaced if a second one joins under its name while it is silent or down. Nothing tells a replaced
// process that it has lost the name, since only the leader could decide that, and the process no longer has one.
// It runs on outside the cluster until an operator stops it. The end of a run plays that operator.

// hasWithdrawn reports whether the node has left the cluster because it found its name taken. It may run on.
func (inc *incarnation) hasWithdrawn() bool {
	return errors.Is(context.Cause(inc.stalled), gossip.ErrNameTaken)
}

// recordIfNameIsShared is called when a joining node has become ready. If another running node has its name, the check
// settles requires a fault that explains why this one did not withdraw, whatever happens to either of them afterwards.
//
// withdrawn has the nodes that had withdrawn before the join. One that withdraws meanwhile should have kept its name.
func (inc *incarnation) recordIfNameIsShared(withdrawn []*incarnation) {
	hasName := func(other *incarnation) bool {
		isMember := !other.joining.Load() && !other.isLeaving() && !slices.Contains(withdrawn, other)
		return isMember && other != inc && other.m.name == inc.m.name
	}
	if slices.ContainsFunc(running(inc.m.cluster.members.List()), hasName) {
		inc.m.w.event(history.Event{Kind: history.NamesakeReady, Node: inc.m.name, Incarnation: inc.number})
	}
}

// retireReplaced stops each node whose name the leader's state gives to another one that is ready and has not withdrawn,
// and no longer expects it in the cluster.
func (sc *scenarioCluster) retireReplaced() {
	leader := sc.leader()
	if leader == nil {
		return
	}
	members := sc.expectedMembers()
	for _, keeper := range running(members) {
		entry := leader.node.State().Node(keeper.m.name)
		if entry == nil || entry.ID != keeper.m.id || !keeper.node.CaughtUp() || keeper.stalled.Err() != nil {
			continue
		}
		for _, m := range members {
			if m.name == keeper.m.name && m != keeper.m {
				m.retire(keeper.m)
				return // Closing a node takes time, in which the name can pass on. The next call looks again.
			}
		}
	}
}

// retire stops a member for good, because keeper has its name.
func (m *member) retire(keeper *member) {
	all := m.cluster.members.List()
	lost, kept := "earlier", "later"
	if slices.Index(all, m) > slices.Index(all, keeper) {
		lost, kept = kept, lost
	}
	fate := "was down, and was not restarted"
	m.standing.Store(absent)
	if inc := m.current.Load(); inc != nil {
		fate = "ran on outside the cluster, until the end of the run stopped it"
		if inc.hasWithdrawn() {
			fate = "withdrew"
		}
		_ = m.close() // The node is not used again, so an error changes nothing.
		m.w.event(history.Event{Kind: history.NodeStopped, Node: m.name, Incarnation: inc.number})
	}
	m.noteLostName(kept, lost, fate)
}

// noteLostName tells the user what became of this member, whose name another has. kept and lost are "earlier" and
// "later", in either order.
func (m *member) noteLostName(kept, lost, fate string) {
	message := fmt.Sprintf("two nodes were named %s: the %s one kept the name; the %s one %s", m.name, kept, lost, fate)
	m.w.lostNames.Add(&result.Warning{Message: message})
}
