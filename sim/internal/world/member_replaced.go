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
// process that it has lost the name, since only the leader could decide that, and the process no longer has a
// leader. It runs on outside the cluster until an operator stops it. The end of a run does what that operator
// would do.

// hasWithdrawn reports whether the node has left the cluster because it found its name taken. Its process may
// still be running.
func (inc *incarnation) hasWithdrawn() bool {
	return errors.Is(context.Cause(inc.stalled), gossip.ErrNameTaken)
}

// recordIfNameIsShared is called when a joining node has become ready. If another running node has the same name,
// it records [history.NamesakeReady]. The joining node should have withdrawn in that case. So the invariant
// "settles" then fails, whatever happens to the two nodes afterwards, unless a fault explains why it did not
// withdraw.
//
// withdrawn lists the nodes that had given up their names before the join began, which do not count. A node that
// withdraws during the join still counts, because it should have kept its name.
func (inc *incarnation) recordIfNameIsShared(withdrawn []*incarnation) {
	hasName := func(other *incarnation) bool {
		isMember := !other.joining.Load() && !other.isLeaving() && !slices.Contains(withdrawn, other)
		return isMember && other != inc && other.m.name == inc.m.name
	}
	if slices.ContainsFunc(running(inc.m.cluster.members.List()), hasName) {
		inc.m.w.event(history.Event{Kind: history.NamesakeReady, Node: inc.m.name, Incarnation: inc.number})
	}
}

// retireReplaced stops a node that has been replaced, and no longer expects it in the cluster. A node has been
// replaced if the leader's cluster state gives its name to another node, which is ready and still applies
// cluster states. One call stops at most one node.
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
				return // Closing a node takes time, in which a name can change hands. The next call looks again.
			}
		}
	}
}

// retire stops the node m for good, because another node, keeper, now holds the name that both have claimed.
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

// noteLostName adds a note to the result about this member, which has lost its name to another node. kept and lost
// say which of the two nodes kept the name and which lost it: one is "earlier", and the other "later". fate says
// what became of this member, such as "withdrew".
func (m *member) noteLostName(kept, lost, fate string) {
	message := fmt.Sprintf("two nodes were named %s: the %s one kept the name; the %s one %s", m.name, kept, lost, fate)
	m.w.lostNames.Add(&result.Warning{Message: message})
}
