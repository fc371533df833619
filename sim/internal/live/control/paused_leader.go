package control

import (
	"cmp"
	"slices"
)

// checkPausedLeader moves the name of a paused leader from s.Leader to s.PausedLeader if there are running nodes and
// none follows it any more, or if there is no quorum without it. This correction is needed because the leader's own
// report is from before the pause, and so claims the lead for as long as the pause lasts.
//
// Followers can take half a minute to notice that the leader is gone, so a missing quorum is enough, even if they
// still follow it. That rule does not apply to a cluster with a single voter, which is a quorum by itself.
func (s *Status) checkPausedLeader() {
	if leader := s.Node(s.Leader); leader == nil || leader.State != Paused {
		return
	}
	running := slices.DeleteFunc(slices.Clone(s.Nodes), func(n NodeStatus) bool { return n.State != Running })
	follows := func(n NodeStatus) bool { return n.Leader == s.Leader }
	isGivenUp := len(running) > 0 && !slices.ContainsFunc(running, follows)
	lacksQuorum := len(s.Voters) > 1 && !s.canElect()
	if isGivenUp || lacksQuorum {
		s.Leader, s.PausedLeader = "", s.Leader
	}
}

// ResolveLeader returns the node that the word "leader" names in a command, or "". A paused leader keeps that name
// until another node is elected.
func (s *Status) ResolveLeader() string { return cmp.Or(s.Leader, s.PausedLeader) }
