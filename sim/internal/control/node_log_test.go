package control

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster/gossip"
)

func TestSlowStartNamesWhatIsMissing(t *testing.T) {
	self := gossip.Member{Name: "m2", Address: "192.0.2.2:9400", Raft: "192.0.2.2:9300", Alive: true}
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
			"the leader m1 to add it",
		},
	}

	for _, c := range tests {
		t.Run(c.name, func(t *testing.T) {
			c.state.name = "m2"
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
