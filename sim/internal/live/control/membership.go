package control

import (
	"maps"
	"slices"
	"strings"

	"github.com/wlmsim/wlmsim/sim/node"
)

// Membership is one node's view of the cluster. It maps each node in the cluster state to whether that node is seen
// alive. A node that is not alive is called removed: it stays in the cluster state until it leaves, but gets no
// requests.
type Membership map[string]bool

func membershipOf(n *node.Node) Membership {
	alive := map[string]bool{}
	for _, m := range n.Members() {
		alive[m.Name] = m.Alive
	}
	membership := Membership{}
	for _, known := range n.State().Nodes() {
		membership[known.Name] = alive[known.Name]
	}
	return membership
}

// String lists the nodes, and marks those that are not alive.
func (m Membership) String() string {
	names := slices.Sorted(maps.Keys(m))
	for i, name := range names {
		if !m[name] {
			names[i] += " (unreachable)"
		}
	}
	return strings.Join(names, ", ")
}

// dropUnmet removes the nodes that are not alive and were not in the earlier view. A follower can learn
// about a new node from Raft before gossip reports that node alive. If the node were kept, the log would
// say that it joined, and a moment later that it rejoined.
func (m Membership) dropUnmet(earlier Membership) {
	maps.DeleteFunc(m, func(name string, alive bool) bool {
		_, listed := earlier[name]
		return !listed && !alive
	})
}

// changesSince describes how the leader's view m differs from the leader's earlier view.
func (m Membership) changesSince(earlier Membership) []string {
	return m.changesOfView("the cluster", earlier)
}

// changesOfView describes each difference from an earlier view. It returns nil if earlier is nil. Joins and leaves
// are recorded in the cluster state, so their lines always say "the cluster". Whether a node is alive is only one
// node's opinion, so those lines name whose opinion it is. The argument view has that name, such as "d1's view of
// the cluster".
func (m Membership) changesOfView(view string, earlier Membership) (changes []string) {
	if earlier == nil {
		return nil
	}
	for _, name := range slices.Sorted(maps.Keys(earlier)) {
		alive, listed := m[name]
		switch {
		case !listed:
			changes = append(changes, name+" has left the cluster")
		case earlier[name] && !alive:
			changes = append(changes, name+" was removed from "+view+": it does not respond")
		case !earlier[name] && alive:
			changes = append(changes, name+" has rejoined "+view)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(m)) {
		if _, listed := earlier[name]; !listed {
			changes = append(changes, name+" has joined the cluster")
		}
	}
	return changes
}

// membership returns the leader's view of the cluster. A leader that wlmsim up did not start sends no reports, so
// the view of one of its followers is used instead. It returns nil if there is no such view.
func (s *Status) membership() Membership {
	for _, n := range s.Nodes {
		speaksForLeader := n.Name == s.Leader || s.Node(s.Leader) == nil
		if speaksForLeader && n.State == Running && s.Leader != "" && n.Leader == s.Leader {
			return n.Membership
		}
	}
	return nil
}

// markRemoved sets Removed for the nodes that the leader considers dead, although their process exists. It skips the
// nodes that are still starting.
func (s *Status) markRemoved() {
	membership := s.membership()
	for i, n := range s.Nodes {
		alive, listed := membership[n.Name]
		s.Nodes[i].Removed = listed && !alive && n.PID != 0 && n.State != Starting
	}
}
