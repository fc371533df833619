package control

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestQuorumIsDescribedInSentences(t *testing.T) {
	up := func(name string, partitionedFrom ...string) NodeStatus {
		return NodeStatus{Name: name, State: Running, Report: &Report{}, PartitionedFrom: partitionedFrom}
	}
	killed := func(name string) NodeStatus { return NodeStatus{Name: name, State: Killed} }
	paused := func(name string) NodeStatus { return NodeStatus{Name: name, State: Paused, Report: &Report{}} }

	const noLeader = ", so the cluster has no leader. An election needs 2 of the voters (m1, m2, m3)."
	for _, row := range []struct {
		name, leader string
		nodes        []NodeStatus
		want         string
	}{
		{"healthy", "m1", []NodeStatus{up("m1"), up("m2"), up("m3")}, ""},
		{"one down", "m1", []NodeStatus{up("m1"), up("m2"), killed("m3")},
			"m3 is down. The other two still have a quorum."},
		{"beside a data node", "m1", []NodeStatus{up("m1"), up("m2"), killed("m3"), up("d1")},
			"m3 is down. The other two voters still have a quorum."},
		{"before the leader steps down", "m1", []NodeStatus{up("m1"), killed("m2"), killed("m3")},
			"m2 and m3 are down. A quorum needs 2 of the 3 voters."},
		{"before a partitioned leader steps down", "m2", []NodeStatus{killed("m1"), up("m2", "m3"), up("m3", "m2")},
			"m1 is down. The other two are partitioned, and have no quorum."},
		{"election", "", []NodeStatus{up("m1"), up("m2"), up("m3")}, "An election is under way."},
		{"election without a voter", "", []NodeStatus{killed("m1"), up("m2"), up("m3")},
			"m1 is down. The other two still have a quorum. An election is under way."},
		{"paused", "", []NodeStatus{up("m1"), paused("m2"), killed("m3"), paused("d1")},
			"m3 is down and m2 is paused" + noLeader},
		{"unresponsive", "", []NodeStatus{up("m1"), {Name: "m2", State: Unresponsive}, {Name: "m3", State: Unresponsive}},
			"m2 and m3 are unresponsive" + noLeader},
		{"down and partitioned", "", []NodeStatus{killed("m1"), up("m2", "m3"), up("m3", "m2")},
			"m1 is down and the other voters are partitioned" + noLeader},
		{"partitioned", "", []NodeStatus{up("m1", "m2", "m3"), up("m2", "m1", "m3"), up("m3", "m1", "m2")},
			"The voters are partitioned" + noLeader},
	} {
		t.Run(row.name, func(t *testing.T) {
			s := &Status{Voters: []string{"m1", "m2", "m3"}, Leader: row.leader, Nodes: row.nodes}
			s.checkQuorum()
			require.Equal(t, row.want, s.Quorum)
		})
	}
}

func TestPausedOnlyVoterLeadsUntilItsFollowersGiveItUp(t *testing.T) {
	paused := NodeStatus{Name: "m1", State: Paused, Report: &Report{Leader: "m1"}}
	follower := func(leader string) NodeStatus {
		return NodeStatus{Name: "d1", State: Running, Report: &Report{Leader: leader}}
	}
	for _, row := range []struct {
		name  string
		nodes []NodeStatus
		want  string
	}{
		{"alone", []NodeStatus{paused}, "m1"},
		{"followed", []NodeStatus{paused, follower("m1")}, "m1"},
		{"given up", []NodeStatus{paused, follower("")}, ""},
	} {
		t.Run(row.name, func(t *testing.T) {
			s := &Status{Voters: []string{"m1"}, Leader: "m1", Nodes: row.nodes}
			s.checkPausedLeader()
			require.Equal(t, row.want, s.Leader)
			require.Equal(t, "m1", s.ResolveLeader())
		})
	}
}
