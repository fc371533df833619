package world

import (
	"slices"
	"strings"
	"time"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/internal/player"
)

// faultExplainsFailedLeave reports whether an injected fault accounts for the error that this node's leave has just
// returned. The cluster state may then keep the node's entry.
//
// Only two errors qualify, each with the fault that causes it. If any error or any fault did, a leader that cannot
// remove members would pass whenever a follower is down.
func (inc *incarnation) faultExplainsFailedLeave(err error, began time.Time) bool {
	if cluster.KindOf(err) == cluster.NotDiscovered {
		return slices.ContainsFunc(inc.m.w.player.Faults(), inc.isKeptFromLeaderBy)
	}
	reportsFullDisk := strings.Contains(err.Error(), errNoSpace.Error()) // Only its text crosses the network.
	return reportsFullDisk && slices.ContainsFunc(inc.m.cluster.members.List(), func(m *member) bool {
		return slices.Contains(m.roles, cluster.Manager) && m.disk.wasFullSince(began)
	})
}

// isKeptFromLeaderBy reports whether a fault cuts this node off from the leader or, if there is none, hinders a voter.
func (inc *incarnation) isKeptFromLeaderBy(f *player.Fault) bool {
	kind, sideOf := f.Type.Kind, f.Type.Nodes.Of
	silences := kind == history.NodePaused || kind == history.GossipFault

	leader := inc.m.cluster.leader()
	if leader == nil {
		hindersElection := silences || f.Link || kind == history.NodeDown || kind == history.DiskFault
		return hindersElection && slices.ContainsFunc(inc.node.Voters(), func(voter string) bool { return sideOf(voter) >= 0 })
	}

	ownSide, leadersSide := sideOf(inc.m.name), sideOf(leader.m.name)
	if f.Partition {
		return ownSide >= 0 && leadersSide >= 0 && ownSide != leadersSide
	}
	return silences && (ownSide >= 0 || leadersSide >= 0)
}
