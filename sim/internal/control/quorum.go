package control

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// voters is a Raft configuration, and the state version at which a node reported it.
type voters struct {
	names   []string
	version uint64
}

// newestVoters returns the voters of the leader, or else of the most recent state seen so far.
// A node that has restarted without a leader may have missed changes, so it counts last.
// The voters can change while the state version stays the same.
func (c *Controller) newestVoters(s *Status) []string {
	known := *c.voters.Load()
	for _, n := range s.Nodes {
		if n.Report != nil && (known.names == nil || n.Ready && n.Published >= known.version) {
			known = voters{slices.Sorted(maps.Keys(n.Voters)), n.Published}
		}
	}
	if leader := s.Node(s.Leader); leader != nil {
		known.names = slices.Sorted(maps.Keys(leader.Voters))
	}
	c.voters.Store(&known)
	return append([]string{}, known.names...)
}

// absent reports whether a voter is down. Of a node that joined from outside, only gossip knows.
func (s *Status) absent(voter string) bool {
	if n := s.Node(voter); n != nil {
		return n.Report == nil && n.State != Unresponsive
	}
	return !slices.ContainsFunc(s.Nodes, func(n NodeStatus) bool { return n.Report != nil && n.Voters[voter] })
}

func (s *Status) majority() int { return len(s.Voters)/2 + 1 }

// tooManyVotersDown reports whether no leader can be elected until a member is started. Voters that
// joined from outside count as up, because a node that has just started may not have met them yet.
func (s *Status) tooManyVotersDown() bool {
	down := slices.DeleteFunc(slices.Clone(s.AbsentVoters), func(v string) bool { return s.Node(v) == nil })
	return len(down) > 0 && len(s.Voters)-len(down) < s.majority()
}

// inMinority reports whether partitions separate a node from a majority of the voters.
func (s *Status) inMinority(n *NodeStatus) bool {
	partitioned := func(v string) bool { return slices.Contains(n.PartitionedFrom, v) }
	reachable := slices.DeleteFunc(slices.Clone(s.Voters), partitioned)
	return len(n.PartitionedFrom) > 0 && len(reachable) < s.majority()
}

// checkQuorum marks the nodes that are cut off, and warns of absent voters and a missing leader.
func (s *Status) checkQuorum() {
	leader := s.Node(s.Leader)
	hasLeader := s.Leader != "" && (leader == nil || !s.inMinority(leader))
	for i := range s.Nodes {
		n := &s.Nodes[i]
		n.CutOff = n.Report != nil && (s.inMinority(n) || hasLeader && n.Ready && n.Leader == "")
	}
	s.AbsentVoters = slices.DeleteFunc(slices.Clone(s.Voters), func(v string) bool { return !s.absent(v) })
	switch {
	case s.Leader == "":
		s.Quorum = s.noLeader()
	case len(s.AbsentVoters) > 0:
		s.Quorum = DescribeAbsentVoters(s)
	}
}

// DescribeAbsentVoters names the absent voters and the quorum, whether or not there is a leader at the moment.
func DescribeAbsentVoters(s *Status) string {
	return s.countVoters() + s.missingVoters()
}

// activeVoters returns the voters that are up, and neither paused nor unresponsive.
func (s *Status) activeVoters() []string {
	return slices.DeleteFunc(slices.Clone(s.Voters), func(voter string) bool {
		n := s.Node(voter)
		suspended := n != nil && (n.State == Paused || n.State == Unresponsive)
		return suspended || s.absent(voter)
	})
}

// canElect reports whether some active voter reaches a majority of the voters, itself included.
func (s *Status) canElect() bool {
	active := s.activeVoters()
	return slices.ContainsFunc(active, func(candidate string) bool {
		n := s.Node(candidate)
		partitioned := func(voter string) bool { return n != nil && slices.Contains(n.PartitionedFrom, voter) }
		return len(slices.DeleteFunc(slices.Clone(active), partitioned)) >= s.majority()
	})
}

// countVoters returns a text such as "2 of 3 voters are up: enough".
func (s *Status) countVoters() string {
	up := len(s.activeVoters())
	verb := "are"
	if up == 1 {
		verb = "is"
	}
	text := fmt.Sprintf("%d of %d voters %s up", up, len(s.Voters), verb)
	switch {
	case s.canElect():
		return text + ": enough"
	case up >= s.majority():
		return text + ", but partitioned"
	}
	return fmt.Sprintf("%s, but a leader needs %d", text, s.majority())
}

func (s *Status) noLeader() string {
	if s.canElect() {
		return "an election is under way; " + DescribeAbsentVoters(s)
	}
	text := "the cluster has no leader"
	if len(s.Voters) > 0 {
		text += fmt.Sprintf(": an election needs %d of the voters (%s)", s.majority(), strings.Join(s.Voters, ", "))
	}
	return text + s.missingVoters()
}

// missingVoters returns clauses that name the absent and the paused voters, or "".
func (s *Status) missingVoters() (text string) {
	if len(s.AbsentVoters) > 0 {
		text += "; absent: " + strings.Join(s.AbsentVoters, ", ")
	}
	if paused := s.pausedVoters(); len(paused) > 0 {
		text += "; paused: " + strings.Join(paused, ", ")
	}
	return text
}

func (s *Status) pausedVoters() (names []string) {
	for _, n := range s.Nodes {
		if n.State == Paused && slices.Contains(s.Voters, n.Name) {
			names = append(names, n.Name)
		}
	}
	return names
}
