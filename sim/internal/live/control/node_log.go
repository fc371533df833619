package control

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/gossip"
	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/sim/node"
)

// slowStart is how long a node may take to become ready before its log says what the node is waiting for.
const slowStart = 10 * time.Second

// Narrate writes the log of a node that runs without a [Controller], until ctx ends. If the node's start is slow,
// it logs what the node is waiting for. Once the node is ready, it logs the members, elections, joins and removals.
// join has the addresses that the node was told to join.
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

		if !n.CaughtUp() {
			what := startupOf(n, join).waitsFor()
			if time.Since(started) >= slowStart && what != awaited {
				awaited = what
				log(n.Name() + " is not ready yet: it waits for " + what)
			}
			continue
		}

		now := n.Leader()
		switch now {
		case leader:
		case "":
			log(n.Name() + " has no leader")
		default:
			log("the leader is now " + now)
		}
		leader = now

		// Log the members only while this node sees the leader alive. A node that is partitioned from the leader
		// considers the leader's whole side dead, although the cluster has not removed those nodes.
		if membership := membershipOf(n); membership[leader] {
			// The first time, list all members, because some may have joined before the first poll.
			if last == nil {
				log("the members are " + membership.String())
			} else {
				membership.dropUnmet(last)
			}
			view := "the cluster"
			// Say that this is only a follower's view, because it can consider a member dead although the leader
			// does not.
			if leader != n.Name() {
				view = n.Name() + "'s view of the cluster"
			}
			for _, change := range membership.changesOfView(view, last) {
				log(change)
			}
			last = membership
		}
	}
}

// startup is a starting node's view of the cluster, from which [startup.waitsFor] tells why the node is not ready.
type startup struct {
	name, leader string
	join, voters []string
	members      []gossip.Member // including the node itself
	state        *cluster.State  // the cluster state that the node has published
	holds        []probe.Step    // the points in the node's code at which a [Hold] makes it wait
}

// startupOf returns what a node knows now. join has the addresses that it was told to join, if they are known.
func startupOf(n *node.Node, join []string) startup {
	s := startup{name: n.Name(), leader: n.Leader(), join: join, voters: n.Voters(), members: n.Members(), state: n.State()}
	if n.Holds() != nil {
		s.holds = n.Holds().Active()
	}
	return s
}

// waitsFor describes the first thing that the node still needs to become ready, and what the user can check. The
// text completes the sentence "it waits for ...".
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
	// Leave the node's own address out of the --join addresses. The only host name that counts as the node's own is
	// localhost. Any other name is resolved again at each attempt to join, and may later resolve to other nodes
	// too.
	others := slices.DeleteFunc(slices.Clone(s.join), func(seed string) bool {
		return strings.Replace(seed, "localhost:", "127.0.0.1:", 1) == self.Address
	})
	isAlone := len(s.voters) == 0 && len(reached) == 0
	switch {
	case isAlone && len(s.join) > 0 && len(others) == 0:
		return "a cluster to join: --join has only its own address; pass a member's gossip address"
	case isAlone:
		return fmt.Sprintf("a response from %s; check the address, that a member runs there, and that both have the same gossip key",
			orElse(others, "the members that it tries to join"))
	case len(s.voters) == 0:
		return fmt.Sprintf("a leader to connect to its raft address %s; gossip has reached %s; %s",
			self.Raft, strings.Join(reached, ", "), s.raftAdvice())
	case s.leader == "":
		return fmt.Sprintf("a leader: an election needs %d of the voters (%s); gossip has reached %s",
			len(s.voters)/2+1, strings.Join(s.voters, ", "), orElse(reached, "no other node"))
	case s.leader != s.name && !slices.Contains(reached, s.leader):
		return fmt.Sprintf("gossip to reach the leader %s; pass a member's gossip address to --join", s.leader)
	}
	return s.waitsForState(self)
}

// waitsForState is waitsFor for a node that leads, or that has reached the leader.
func (s startup) waitsForState(self gossip.Member) string {
	held := slices.IndexFunc(s.holds, func(step probe.Step) bool { return strings.HasPrefix(string(step), "applier.") })
	entry := s.state.Node(s.name)
	// While any group has a shared limit, the leader also records each restart of a node in the cluster state. The
	// node then counts as listed only if its entry has the current start time.
	isListed := entry != nil && entry.ID == self.ID && (!s.state.Shared() || entry.Started == self.Started)
	switch {
	case held >= 0:
		return fmt.Sprintf("the end of the hold at %s, which keeps it from applying the cluster state", s.holds[held])
	case s.leader == s.name:
		return "the other members to store and apply the cluster state; " +
			"it is the leader, and waits up to cluster.publish.timeout for a member that lags"
	case !isListed:
		return fmt.Sprintf("the leader %s to add it and send it the cluster state; version %d does not include it yet",
			s.leader, s.state.Version())
	case slices.Contains(self.Roles, string(cluster.Manager)) && !slices.Contains(s.voters, s.name):
		return fmt.Sprintf("the leader %s to give it a vote, for which it must catch up and respond quickly", s.leader)
	}
	return fmt.Sprintf("the newest cluster state from the leader %s; it has version %d", s.leader, s.state.Version())
}

// raftAdvice says why raft may not connect nodes that gossip has connected.
func (s startup) raftAdvice() string {
	for _, m := range s.members {
		// Parse errors can be ignored, because members announce IP addresses. Anything else would give the zero
		// value, which does not count as a loopback address.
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
