package live

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/gossip"
)

func TestPeersAreKeptUntilTheyLeaveOrMove(t *testing.T) {
	stateOf := func(names ...string) *cluster.State {
		s := cluster.Empty()
		for _, name := range names {
			var err error
			s, err = cluster.Apply(s, &cluster.PutNode{Node: cluster.Node{Name: name, ID: name}})
			require.NoError(t, err)
		}
		return s
	}
	member := func(name, address string) gossip.Member {
		return gossip.Member{Name: name, Address: address, Roles: []string{"data"}}
	}
	self := identity{Name: "m1", Peers: []string{"old2", "old3"}} // as an earlier release stored them
	for _, step := range []struct {
		name  string
		view  []gossip.Member
		state *cluster.State
		want  []string
	}{
		{"alone", nil, nil, []string{"old2", "old3"}},
		{"an unnamed address may be that of m3", []gossip.Member{member("m2", "a2")}, stateOf("m1", "m2", "m3"), []string{"a2", "old2", "old3"}},
		{"all are named", []gossip.Member{member("m3", "a3")}, stateOf("m1", "m2", "m3"), []string{"a2", "a3"}},
		{"alone again", nil, nil, []string{"a2", "a3"}},
		{"m2 moves", []gossip.Member{member("m2", "b2")}, nil, []string{"a3", "b2"}},
		{"m3 has left meanwhile", nil, stateOf("m1", "m2"), []string{"b2"}},
		{"m2 leaves", []gossip.Member{{Name: "m2", Address: "b2"}}, stateOf("m1", "m2"), []string{}},
	} {
		self = self.withPeers(append(step.view, member("m1", "a1")), step.state)
		require.Equal(t, step.want, self.Peers, step.name)
	}
}
