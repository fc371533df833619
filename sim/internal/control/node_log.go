package control

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/wlmsim/wlmsim/cluster/gossip"
	"github.com/wlmsim/wlmsim/sim/node"
)

// slowStart is how long a node may take to become ready before it says what it waits for.
const slowStart = 10 * time.Second

// Narrate logs what a node without a [Controller] sees, until ctx ends: what it waits for if its
// start is slow, and then the members, elections, joins and removals. join has the addresses that
// it was told to join.
func Narrate(ctx context.Context, n *node.Node, join []string, log func(string)) {
	started := time.Now()
	var awaited, leader string
	var last Membership
	poll := time.NewTicker(pollInterval)
	defer poll.Stop()

	for {
		select {
		case <-poll.C:
		case <-ctx.Done():
			return
		}

		now := n.Leader()
		if !n.CaughtUp() {
			what := startup{n.Name(), now, join, n.Voters(), n.Members()}.waitsFor()
			if time.Since(started) >= slowStart && what != awaited {
				awaited = what
				log(n.Name() + " is not ready yet: it waits for " + what)
			}
			continue
		}

		switch now {
		case leader:
		case "":
			log(n.Name() + " has no leader")
		default:
			log("the leader is now " + now)
		}
		leader = now

		// A node that is cut off gives up all others, but the cluster has not removed them.
		if membership := membershipOf(n); membership[leader] {
			if last == nil { // others may have joined before the first poll
				log("the members are " + membership.String())
			} else {
				membership.dropUnmet(last)
			}
			view := "the cluster"
			if leader != n.Name() { // A follower can give up a member that the leader keeps.
				view = n.Name() + "'s view of the cluster"
			}
			for _, change := range membership.changesOfView(view, last) {
				log(change)
			}
			last = membership
		}
	}
}

// startup is what a node that is not ready knows.
type startup struct {
	name, leader string
	join, voters []string
	members      []gossip.Member // including the node itself
}

// waitsFor describes the first thing that the node lacks, and what to check.
func (s startup) waitsFor() string {
	var self gossip.Member
	var reached []string
	for _, m := range s.members {
		if m.Name == s.name {
			self = m
		} else if m.Alive {
			reached = append(reached, m.Name)
		}
	}
	switch {
	case len(s.voters) == 0 && len(reached) == 0:
		return fmt.Sprintf("a response from %s; check the address, that a member runs there, and that both have the same gossip key",
			orElse(s.join, "the address of its earlier --join"))
	case len(s.voters) == 0:
		return fmt.Sprintf("a leader to connect to its raft address %s; gossip has reached %s; %s",
			self.Raft, strings.Join(reached, ", "), s.raftAdvice())
	case s.leader == "":
		return fmt.Sprintf("a leader: an election needs %d of the voters (%s); gossip has reached %s",
			len(s.voters)/2+1, strings.Join(s.voters, ", "), orElse(reached, "no other node"))
	case s.leader != s.name && !slices.Contains(reached, s.leader):
		return fmt.Sprintf("gossip to reach the leader %s; pass a member's gossip address to --join", s.leader)
	}
	return fmt.Sprintf("the leader %s to add it and send it the cluster state", s.leader)
}

// raftAdvice says why raft may not connect nodes that gossip has connected.
func (s startup) raftAdvice() string {
	for _, m := range s.members {
		// Members announce IP addresses. Anything else parses as the zero value, which is not on loopback.
		raft, _ := netip.ParseAddrPort(m.Raft)
		at, _ := netip.ParseAddrPort(m.Address)
		if raft.Addr().IsLoopback() && !at.Addr().IsLoopback() {
			return fmt.Sprintf("other hosts cannot reach the raft of %s on loopback: restart it with --raft %v",
				m.Name, netip.AddrPortFrom(at.Addr(), 0))
		}
	}
	return "check that the cluster has a leader, that the port is open, and that the nodes' certificates have the same CA and their IP addresses"
}

// orElse lists names, or returns a text if there are none.
func orElse(names []string, none string) string {
	if len(names) == 0 {
		return none
	}
	return strings.Join(names, ", ")
}
