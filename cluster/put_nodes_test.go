package cluster_test

import (
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/wlmsim/wlmsim/cluster"
)

func TestPutNodesEqualsOnePutNodeEach(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		before := drawState(t)
		unchanged, want := encodeState(t, before), before
		var all cluster.PutNodes
		for _, name := range rapid.SliceOfN(rapid.SampledFrom([]string{"a", "d1", "d2", "m1", "z"}), 1, 6).Draw(t, "names") {
			n := cluster.Node{Name: name, ID: "new", Roles: []cluster.Role{cluster.Data}, Left: rapid.Bool().Draw(t, "left")}
			all.Nodes = append(all.Nodes, n)
			want = apply(t, want, &cluster.PutNode{Node: n})
		}

		text, err := cluster.EncodeCommand(&all)
		require.NoError(t, err)
		decoded, err := cluster.DecodeCommand(text)
		require.NoError(t, err)
		got := apply(t, before, decoded)

		require.Equal(t, encodeState(t, want), encodeState(t, got))
		require.Equal(t, unchanged, encodeState(t, before))
		require.Equal(t, len(got.Owners()) > 0, got.HasOwners())
	})
}

func TestPutNodesRejectsInvalidLists(t *testing.T) {
	_, err := cluster.Apply(cluster.Empty(), &cluster.PutNodes{})
	require.ErrorContains(t, err, "the list of nodes is empty")

	require.ErrorContains(t, (&cluster.PutNodes{Nodes: []cluster.Node{{Name: "a", ID: "1"}, {Name: "b"}}}).Validate(), "needs a name and an id")
}
