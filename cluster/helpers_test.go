package cluster_test

import (
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
)

func ptr[T any](v T) *T { return new(v) }

func group(id, name string) cluster.Group {
	return cluster.Group{ID: id, Name: name, ResiliencyMode: cluster.Enforced, ResourceLimits: map[string]float64{"cpu": 0.01}, UpdatedAt: 1}
}

func throttledGroup(id, name string, by cluster.Attribute, limit int64) cluster.Group {
	g := group(id, name)
	g.Throttling = &cluster.Throttling{Attribute: by, NodeLimit: &limit}
	return g
}

// apply applies commands, which must succeed.
func apply(t require.TestingT, s *cluster.State, commands ...cluster.Command) *cluster.State {
	for _, c := range commands {
		next, err := cluster.Apply(s, c)
		require.NoError(t, err, "%s %+v", cluster.KindName(c), c)
		s = next
	}
	return s
}

func create(g cluster.Group) cluster.Command { return &cluster.CreateGroup{Group: g} }

// seedCommands returns commands that succeed in this order.
func seedCommands() []cluster.Command {
	return []cluster.Command{
		&cluster.PutNode{Node: cluster.Node{Name: "d1", ID: "id1", Roles: []cluster.Role{cluster.Data}}},
		create(throttledGroup("a", "a", cluster.ByUsername, 5)),
		create(group("b", "b")),
		&cluster.PutSettings{Persistent: map[string]*string{cluster.SettingMode: new("enabled")}, Transient: map[string]*string{cluster.SettingMode: nil}},
		&cluster.UpdateGroup{Name: "a", ResourceLimits: map[string]float64{"memory": 0.2}, Throttling: cluster.ThrottlingPatch{NodeLimit: cluster.Give[int64](7)}, UpdatedAt: 2},
		&cluster.CreateRule{Rule: cluster.Rule{ID: "a", Description: "d", WorkloadGroup: "a", Usernames: []string{"u"}, UpdatedAt: 3}},
		&cluster.CreateRule{Rule: cluster.Rule{ID: "b", Description: "d", WorkloadGroup: "b", Roles: []string{"r"}, UpdatedAt: 3}},
		&cluster.UpdateRule{ID: "a", IndexPatterns: []string{"logs*"}, UpdatedAt: 4},
		&cluster.CreateIndex{Name: "a", UUID: "u", Shards: 3, ServiceTime: cluster.ServiceTime{Distribution: cluster.Exponential, Mean: time.Second}},
		&cluster.CreateIndex{Name: "b", UUID: "v", Shards: 1},
		&cluster.DeleteIndex{Name: "b"},
		&cluster.DeleteRule{ID: "b"},
		&cluster.DeleteGroup{Name: "b"},
		&cluster.PutNode{Node: cluster.Node{Name: "d2", ID: "id2", Roles: []cluster.Role{cluster.Data, cluster.Manager}}},
		&cluster.UpdateIndices{Index: "a", Replicas: new(1), Settings: map[string]string{"refresh_interval": "-1"}},
		&cluster.ChangeAliases{Actions: []cluster.AliasAction{{Index: "a", Name: "other", Add: &cluster.Alias{Write: new(true)}}}},
		&cluster.PutTrouble{Trouble: &cluster.Trouble{ID: "t", Kind: "pool", Next: 2, Share: 1}},
		&cluster.CountTrouble{ID: "t"},
		&cluster.RemoveNode{Name: "d2"},
	}
}

func seedState(t require.TestingT) *cluster.State {
	return apply(t, cluster.Empty(), seedCommands()...)
}
