package cluster_test

import (
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/wlmsim/wlmsim/cluster"
)

func TestCreateIndicesEqualsCreatingThemOneByOne(t *testing.T) {
	dataNode := func(name string) cluster.Command {
		return &cluster.PutNode{Node: cluster.Node{Name: name, Roles: []cluster.Role{cluster.Data}}}
	}
	first := &cluster.CreateIndex{Name: "e", Shards: 1, Aliases: map[string]cluster.Alias{"f": {Write: new(true)}}}
	start := apply(t, cluster.Empty(), dataNode("d1"), dataNode("d2"), first)

	aliases := rapid.MapOfN(rapid.StringMatching("[e-m]"), rapid.Custom(func(t *rapid.T) cluster.Alias {
		return cluster.Alias{Write: rapid.Ptr(rapid.Bool(), true).Draw(t, "write")}
	}), 0, 1)
	command := rapid.Custom(func(t *rapid.T) cluster.CreateIndex {
		return cluster.CreateIndex{
			Name: rapid.StringMatching("[a-g]").Draw(t, "name"), Aliases: aliases.Draw(t, "aliases"),
			Shards: rapid.IntRange(1, 3).Draw(t, "shards"), FirstNode: rapid.IntRange(0, 1).Draw(t, "first node"),
		}
	})
	rapid.Check(t, func(t *rapid.T) {
		commands := rapid.SliceOfN(command, 0, 4).Draw(t, "commands")
		want := start
		var wantErr error
		for i := 0; i < len(commands) && wantErr == nil; i++ {
			want, wantErr = cluster.Apply(want, &commands[i])
		}

		got, err := cluster.CreateIndices(start, commands)
		require.Equal(t, wantErr == nil, err == nil, "%v, %v", wantErr, err)
		require.Equal(t, want, got)
		require.Equal(t, "e", start.Indices()[0].Name, "the first state must not change")
	})
}
