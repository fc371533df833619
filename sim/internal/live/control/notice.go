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
	return s.noticeAfterTimeout()
}

// NoticeOfPartition is like [Status.NoticeOfPause], for a partition. nodes has the nodes on all its sides.
func (s *Status) NoticeOfPartition(nodes ...string) string {
	// The nodes check only the leader, and only the leader checks them.
	switch leader := s.ResolveLeader(); {
	case leader == "" || s.SilenceTimeoutMs == 0:
		return ""
	case !slices.Contains(nodes, leader):
		return "the cluster will not notice it, since it separates no node from the leader"
	}
	return s.noticeAfterTimeout()
}

func (s *Status) noticeAfterTimeout() string {
	if s.SilenceTimeoutMs == 0 {
		return ""
	}
	timeout := time.Duration(s.SilenceTimeoutMs) * time.Millisecond
	return fmt.Sprintf("the cluster takes about %.0f s to notice such a fault", timeout.Seconds())
}
