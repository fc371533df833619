package node_test

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster/gossip"
	"github.com/wlmsim/wlmsim/sim/node"
)

func TestFollowerKeepsTheLeadersNewestView(t *testing.T) {
	configure := func(c *node.Config) { c.FailureDetection = node.DetectOpenSearch }
	withCluster(t, "m1 d1 d2", configure, func(tc *testCluster) {
		d1SeesD2 := func() bool {
			return slices.ContainsFunc(tc.nodes["d1"].Members(), func(m gossip.Member) bool { return m.Name == "d2" && m.Alive })
		}
		// These numbers are above those of the leader's real views.
		require.NoError(tc.t, tc.nodes["m1"].SendView(tc.t.Context(), "d1", 101, ""))
		require.NoError(tc.t, tc.nodes["m1"].SendView(tc.t.Context(), "d1", 100, "d2"))
		require.True(tc.t, d1SeesD2(), "an older view must be ignored")
		require.NoError(tc.t, tc.nodes["m1"].SendView(tc.t.Context(), "d1", 102, "d2"))
		require.False(tc.t, d1SeesD2(), "a newer view must be accepted")

		tc.crashNode("m1")
		tc.startNode("m1")
		tc.await("a view of the next term, although its number is lower", d1SeesD2)
	})
}
