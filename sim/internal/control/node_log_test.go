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
	for want, s := range map[string]startup{
		"a response from m1:9400;":                              {join: []string{"m1:9400"}, members: alone},
		"raft address 192.0.2.2:9300; gossip has reached m1;":   {members: both},
		"of m2 on loopback: restart it with --raft 192.0.2.2:0": {members: []gossip.Member{other, onLoopback}},
		"2 of the voters (m1, m2, m3); gossip has reached no":   {voters: voters, members: alone},
		"gossip to reach the leader m1":                         {leader: "m1", voters: voters, members: alone},
		"the leader m1 to add it":                               {leader: "m1", voters: voters, members: both},
	} {
		s.name = "m2"
		require.Contains(t, s.waitsFor(), want)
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
