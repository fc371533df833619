package control

import (
	"fmt"
	"slices"
	"time"

	"github.com/wlmsim/wlmsim/sim/node"
)

// ShowDetection tells the controller which failure detection the nodes use, so that it can say how long they take to
// notice a fault. It must be called before the controller is used.
func (c *Controller) ShowDetection(d node.FailureDetection) { c.silenceTimeout = d.SilenceTimeout() }

// NoticeOfPause returns a clause that says when the cluster notices that these nodes are paused. It returns "" if
// that is unknown.
func (s *Status) NoticeOfPause(paused ...string) string {
	canNotice := func(n NodeStatus) bool { return n.State == Running && !slices.Contains(paused, n.Name) }
	// A leader that wlmsim up did not start is missing from s.Nodes.
	leadsElsewhere := s.Leader != "" && s.Node(s.Leader) == nil
	if s.SilenceTimeoutMs > 0 && !leadsElsewhere && !slices.ContainsFunc(s.Nodes, canNotice) {
		return "no other node is running, so none will notice it"
	}
	return s.noticeAfterTimeout(slices.Contains(paused, s.ResolveLeader()) && s.hasMajorityWithout(paused))
}

// NoticeOfPartition is like [Status.NoticeOfPause], for a partition that is in force. nodes has the nodes on all its
// sides.
func (s *Status) NoticeOfPartition(nodes ...string) string {
	leader := s.Node(s.ResolveLeader())
	return s.noticeOfPartition(nodes, leader != nil && leader.CutOff && s.hasMajorityWithout([]string{leader.Name}))
}

// noticeOfSides is [Status.NoticeOfPartition] for a partition that is about to begin.
func (s *Status) noticeOfSides(sides [][]string) string {
	leader, nodes := s.ResolveLeader(), slices.Concat(sides...)
	outvotesLeader := func(side []string) bool {
		// A voter that is on no side still follows the leader.
		others := slices.DeleteFunc(slices.Clone(s.Voters), func(name string) bool { return slices.Contains(side, name) })
		return !slices.Contains(side, leader) && s.hasMajorityWithout(others)
	}
	return s.noticeOfPartition(nodes, slices.ContainsFunc(sides, outvotesLeader))
}

// hasMajorityWithout reports whether the voters other than the given nodes can elect a leader.
func (s *Status) hasMajorityWithout(nodes []string) bool {
	isLost := func(voter string) bool {
		return slices.Contains(nodes, voter) || slices.Contains(s.AbsentVoters, voter)
	}
	return 2*len(slices.DeleteFunc(slices.Clone(s.Voters), isLost)) > len(s.Voters)
}

func (s *Status) noticeOfPartition(nodes []string, replacesLeader bool) string {
	// The nodes check only the leader, and only the leader checks them.
	switch leader := s.ResolveLeader(); {
	case leader == "" || s.SilenceTimeoutMs == 0:
		return ""
	case !slices.Contains(nodes, leader):
		return "the cluster will not notice it, since it separates no node from the leader"
	}
	return s.noticeAfterTimeout(replacesLeader)
}

func (s *Status) noticeAfterTimeout(replacesLeader bool) string {
	if s.SilenceTimeoutMs == 0 {
		return ""
	}
	timeout := time.Duration(s.SilenceTimeoutMs) * time.Millisecond
	notice := fmt.Sprintf("the cluster takes about %.0f s to notice such a fault", timeout.Seconds())
	// The new leader's follower checks start from scratch. With fast detection, gossip has found the old one dead already.
	if replacesLeader && timeout == node.DetectOpenSearch.SilenceTimeout() {
		notice += fmt.Sprintf(" and elect another leader, and about %.0f s in all to remove the old one", node.LeaderRemovalTime.Seconds())
	}
	return notice
}
