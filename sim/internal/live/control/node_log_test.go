package control

import (
	"cmp"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/gossip"
	"github.com/wlmsim/wlmsim/cluster/probe"
)

func TestSlowStartNamesWhatIsMissing(t *testing.T) {
	self := gossip.Member{Name: "m2", Address: "192.0.2.2:9400", Raft: "192.0.2.2:9300", Alive: true}
	self.ID, self.Roles = "m2-id", []string{string(cluster.Manager)}
	listed, err := cluster.Apply(cluster.Empty(), &cluster.PutNode{Node: cluster.Node{Name: "m2", ID: self.ID}})
	require.NoError(t, err)
	other := gossip.Member{Name: "m1", Address: "192.0.2.1:9400", Raft: "192.0.2.1:9300", Alive: true}
	onLoopback := self
	onLoopback.Raft = "127.0.0.1:9300"
	alone, both, voters := []gossip.Member{self}, []gossip.Member{other, self}, []string{"m1", "m2", "m3"}

	tests := []struct {
		name  string
		state startup
		want  string
	}{
		{
			"no response to the join",
			startup{join: []string{"m1:9400"}, members: alone},
			"a response from m1:9400;",
		},
		{
			"no known voters",
			startup{members: both},
			"raft address 192.0.2.2:9300; gossip has reached m1;",
		},
		{
			"a Raft address on loopback",
			startup{members: []gossip.Member{other, onLoopback}},
			"of m2 on loopback: restart it with --raft 192.0.2.2:0",
		},
		{
			"no quorum",
			startup{voters: voters, members: alone},
			"2 of the voters (m1, m2, m3); gossip has reached no",
		},
		{
			"a leader that gossip has not reached",
			startup{leader: "m1", voters: voters, members: alone},
			"gossip to reach the leader m1",
		},
		{
			"not yet added by the leader",
			startup{leader: "m1", voters: voters, members: both},
			"the leader m1 to add it and send it the cluster state; version 0 does not include it yet",
		},
		{
			"its own address as the only seed",
			startup{join: []string{self.Address}, members: alone},
			"--join has only its own address",
		},
		{
			"its own port on localhost",
			startup{join: []string{"localhost:9400"}, members: []gossip.Member{{Name: "m2", Address: "127.0.0.1:9400"}}},
			"--join has only its own address",
		},
		{
			"unknown seeds",
			startup{members: alone},
			"a response from the members that it tries to join;",
		},
		{
			"its own address among the seeds",
			startup{join: []string{self.Address, "m1:9400"}, members: alone},
			"a response from m1:9400;",
		},
		{
			"the leader itself",
			startup{leader: "m2", voters: voters, members: both},
			"the other members to store and apply the cluster state; it is the leader",
		},
		{
			"a held applier",
			startup{leader: "m1", voters: voters, members: both, holds: []probe.Step{probe.Acquired, probe.ApplierNotify}},
			"the end of the hold at applier.notify",
		},
		{
			"no vote",
			startup{leader: "m1", voters: []string{"m1"}, members: both, state: listed},
			"the leader m1 to give it a vote",
		},
		{
			"an outdated state",
			startup{leader: "m1", voters: voters, members: both, state: listed},
			"the newest cluster state from the leader m1; it has version 1",
		},
	}

	for _, c := range tests {
		t.Run(c.name, func(t *testing.T) {
			c.state.name, c.state.state = "m2", cmp.Or(c.state.state, cluster.Empty())
			require.Contains(t, c.state.waitsFor(), c.want)
		})
	}
}

func TestEveryChangeOfMembershipIsDescribed(t *testing.T) {
	before := Membership{"m1": true, "m2": true, "m3": false, "m4": true, "m6": false}
	after := Membership{"m1": true, "m2": false, "m3": true, "m5": true, "m6": false}
	require.Equal(t, []string{
		"m2 was removed from the cluster: it does not respond", "m3 has rejoined the cluster",
		"m4 has left the cluster", "m5 has joined the cluster",
	}, after.changesSince(before))
	require.Empty(t, after.changesSince(nil))
	require.Equal(t, "m1, m2 (unreachable), m3, m5, m6 (unreachable)", after.String())
}

func TestNodeThatGossipHasNotMetYetIsNoChange(t *testing.T) {
	before, after := Membership{"m1": true, "m2": false}, Membership{"m1": true, "m2": false, "m3": false}
	after.dropUnmet(before)
	require.Equal(t, before, after)
}
