package control

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/wlmsim/wlmsim/internal/english"
)

// voters is a Raft configuration, and the state version at which a node reported it.
type voters struct {
	names   []string
	version uint64
}

// newestVoters returns the voters that the leader reports, or else those that came with the newest state version so
// far. A node that is not ready is believed only if nothing else is known, since it may have missed changes while
// it was down. A report with the same version replaces the known voters too, because the voters can change without
// a new version.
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

	// If there is no leader and only one voter is known, prefer that voter's own list of voters if it is longer.
	// This happens if one of two voters was removed, and the remaining voter has missed that change, although other
	// nodes have stored it. The remaining voter then still needs both votes to be elected.
	if s.Leader == "" && len(known.names) == 1 {
		if last := s.Node(known.names[0]); last != nil && last.Report != nil && len(last.Voters) > 1 {
			known.names = slices.Sorted(maps.Keys(last.Voters))
		}
	}
	c.voters.Store(&known)
	return append([]string{}, known.names...)
}

// absent reports whether a voter is down. A voter that wlmsim up did not start sends no reports, so it counts as
// down unless some reporting node sees it alive.
func (s *Status) absent(voter string) bool {
	if n := s.Node(voter); n != nil {
		return n.Report == nil && n.State != Unresponsive
	}
	return !slices.ContainsFunc(s.Nodes, func(n NodeStatus) bool { return n.Report != nil && n.Voters[voter] })
}

func (s *Status) majority() int { return len(s.Voters)/2 + 1 }

// tooManyVotersDown reports whether no leader can be elected until a member is started. Voters that wlmsim up did
// not start count as up, because a node that has just started may not have met them yet.
func (s *Status) tooManyVotersDown() bool {
	down := slices.DeleteFunc(slices.Clone(s.AbsentVoters), func(v string) bool { return s.Node(v) == nil })
	return len(down) > 0 && len(s.Voters)-len(down) < s.majority()
}

// inMinority reports whether partitions keep a node from reaching a majority of the voters.
func (s *Status) inMinority(n *NodeStatus) bool {
	partitioned := func(v string) bool { return slices.Contains(n.PartitionedFrom, v) }
	reachable := slices.DeleteFunc(slices.Clone(s.Voters), partitioned)
	return len(n.PartitionedFrom) > 0 && len(reachable) < s.majority()
}

// checkQuorum fills in [NodeStatus.CutOff] for each node, [Status.AbsentVoters] and [Status.Quorum].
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
		s.Quorum = s.DescribeAbsentVoters()
	}
}

// DescribeCutOff returns up to two sentences about partitioned nodes. One names the nodes that cannot reach a
// majority of the voters, and the other names those that only cannot reach the leader.
func (s *Status) DescribeCutOff() (sentences []string) {
	var fromMajority, fromLeader []string
	for i := range s.Nodes {
		switch n := &s.Nodes[i]; {
		case !n.CutOff || len(n.PartitionedFrom) == 0:
		case s.inMinority(n):
			fromMajority = append(fromMajority, n.Name)
		default:
			fromLeader = append(fromLeader, n.Name)
		}
	}
	if fromMajority != nil {
		sentences = append(sentences, english.Enumerate(fromMajority)+" cannot reach a majority of the voting nodes.")
	}
	if fromLeader != nil {
		sentences = append(sentences, english.Enumerate(fromLeader)+" cannot reach the leader.")
	}
	return sentences
}

// DescribeAbsentVoters says in sentences which voters are missing, and whether the others have a quorum. The text
// does not depend on whether there is a leader at the moment. At least one voter must be missing.
func (s *Status) DescribeAbsentVoters() string {
	missing, active := english.Enumerate(s.missingVoters()), len(s.activeVoters())
	others := "The other " + spelled(active)
	if slices.ContainsFunc(s.Nodes, func(n NodeStatus) bool { return !slices.Contains(s.Voters, n.Name) }) {
		// Some nodes are not voters, so add the noun. Otherwise the number would seem to leave out nodes that are
		// running.
		others += " voters"
	}
	switch {
	case s.canElect():
		return fmt.Sprintf("%s. %s still have a quorum.", missing, others)
	case active >= s.majority():
		return fmt.Sprintf("%s. %s are partitioned, and have no quorum.", missing, others)
	}
	return fmt.Sprintf("%s. A quorum needs %d of the %s.", missing, s.majority(), english.Count(len(s.Voters), "voter"))
}

// activeVoters returns the voters that are up, and neither paused nor unresponsive.
func (s *Status) activeVoters() []string {
	return slices.DeleteFunc(slices.Clone(s.Voters), func(voter string) bool {
		n := s.Node(voter)
		suspended := n != nil && (n.State == Paused || n.State == Unresponsive)
		return suspended || s.absent(voter)
	})
}

// canElect reports whether some active voter (see [Status.activeVoters]) reaches enough active voters, itself
// included, to form a majority of all voters.
func (s *Status) canElect() bool {
	active := s.activeVoters()
	return slices.ContainsFunc(active, func(candidate string) bool {
		n := s.Node(candidate)
		partitioned := func(voter string) bool { return n != nil && slices.Contains(n.PartitionedFrom, voter) }
		return len(slices.DeleteFunc(slices.Clone(active), partitioned)) >= s.majority()
	})
}

// noLeader says in sentences why there is no leader.
func (s *Status) noLeader() string {
	reasons := s.missingVoters()
	switch {
	case len(s.Voters) == 0:
		return "The cluster has no leader."
	case s.canElect() && reasons == nil:
		return s.describeElection()
	case s.canElect():
		return s.DescribeAbsentVoters() + " " + s.describeElection()
	case reasons == nil:
		reasons = []string{"The voters are partitioned"}
	case len(s.activeVoters()) >= s.majority():
		reasons = append(reasons, "the other voters are partitioned")
	}
	return fmt.Sprintf("%s, so the cluster has no leader. An election needs %d of the voters (%s).",
		english.Enumerate(reasons), s.majority(), strings.Join(s.Voters, ", "))
}

// missingVoters returns up to three clauses such as "m3 is down": for the voters that are down, for those that are
// paused, and for those that are unresponsive.
func (s *Status) missingVoters() (clauses []string) {
	add := func(names []string, state string) {
		if len(names) == 1 {
			clauses = append(clauses, names[0]+" is "+state)
		} else if len(names) > 1 {
			clauses = append(clauses, english.Enumerate(names)+" are "+state)
		}
	}
	add(s.AbsentVoters, "down")
	add(s.votersIn(Paused), "paused")
	add(s.votersIn(Unresponsive), "unresponsive")
	return clauses
}

func (s *Status) votersIn(state State) (names []string) {
	for _, n := range s.Nodes {
		if n.State == state && slices.Contains(s.Voters, n.Name) {
			names = append(names, n.Name)
		}
	}
	return names
}

// spelled returns a number as a word if it is below ten.
func spelled(n int) string {
	words := []string{"zero", "one", "two", "three", "four", "five", "six", "seven", "eight", "nine"}
	if n < len(words) {
		return words[n]
	}
	return strconv.Itoa(n)
}
