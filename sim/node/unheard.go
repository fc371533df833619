package node

import (
	"errors"
	"time"

	"github.com/wlmsim/wlmsim/cluster/gossip"
)

// Failure detection judges only the members that gossip knows, and a restarted process never hears of a node that
// died before its start. This file lets a leader judge those nodes too. They lose their shared buckets and permits, but
// stay members, and get their buckets back when they appear.

// election records when this node won a raft term.
type election struct {
	term uint64
	won  time.Time
}

var errUnheard = errors.New("gossip has not heard of every node of the cluster state yet")

// recordElection notes when this node began to lead. Only manageMembers calls it.
func (n *Node) recordElection() {
	term, leads := n.Leading()
	if last := n.lastElection.Load(); leads && (last == nil || last.term != term) {
		n.lastElection.Store(&election{term: term, won: time.Now()})
	}
}

// unheardMembers returns, as dead members, the nodes of the cluster state that gossip does not know and that are
// not marked as left. It returns errUnheard instead while they still have time to make contact.
//
// That time counts from the election, not from the start of this process. A manager that restarts behind a
// partition can win an election as soon as the partition heals, before gossip has found the healthy members.
func (n *Node) unheardMembers() ([]gossip.Member, error) {
	if n.config.Alone != nil {
		return nil, nil // Nodes that share a Log have no gossip, so they never hear of each other.
	}
	var unheard []gossip.Member
	for _, stored := range n.replica.State().Nodes() {
		if _, known := n.gossip.Member(stored.Name); !known && !stored.Left {
			unheard = append(unheard, gossip.Member{Name: stored.Name})
		}
	}
	if len(unheard) > 0 && !n.hasLedFor(n.config.FailureDetection.silenceTimeout()) {
		return nil, errUnheard
	}
	return unheard, nil
}

func (n *Node) hasLedFor(d time.Duration) bool {
	term, leads := n.Leading()
	current := n.lastElection.Load()
	return leads && current != nil && current.term == term && time.Since(current.won) >= d
}

// unheardOf reports whether a member is one that gossip does not know; see [Node.memberNamed].
func unheardOf(m gossip.Member) bool { return m.Address == "" }
