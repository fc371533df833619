package control

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestStatusWithoutALeaderNamesPausedVoters(t *testing.T) {
	s := &Status{Voters: []string{"m1", "m2", "m3"}, Nodes: []NodeStatus{
		{Name: "m1", State: Running, Report: &Report{}},
		{Name: "m2", State: Paused, Report: &Report{}},
		{Name: "m3", State: Killed},
		{Name: "d1", State: Paused, Report: &Report{}},
	}}
	s.checkQuorum()
	require.Equal(t, "the cluster has no leader: an election needs 2 of the voters (m1, m2, m3); absent: m3; paused: m2", s.Quorum)
}

func TestElectionIsUnderWayOnlyIfAMajorityCanMeet(t *testing.T) {
	s := &Status{Voters: []string{"m1", "m2", "m3"}, Nodes: []NodeStatus{
		{Name: "m1", State: Killed},
		{Name: "m2", State: Running, Report: &Report{}},
		{Name: "m3", State: Running, Report: &Report{}},
	}}
	s.checkQuorum()
	require.Equal(t, "an election is under way; 2 of 3 voters are up: enough; absent: m1", s.Quorum)

	s.Nodes[1].PartitionedFrom, s.Nodes[2].PartitionedFrom = []string{"m3"}, []string{"m2"}
	s.checkQuorum()
	require.Contains(t, s.Quorum, "the cluster has no leader")
	require.Equal(t, "2 of 3 voters are up, but partitioned; absent: m1", DescribeAbsentVoters(s))
}
