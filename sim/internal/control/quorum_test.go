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
