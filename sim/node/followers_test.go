package node_test

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster/gossip"
	"github.com/wlmsim/wlmsim/sim/node"
)

func TestFollowerKeepsTheLeadersNewestView(t *testing.T) {
	tune := func(c *node.Config) { c.FailureDetection = node.DetectOpenSearch }
	inLab(t, "m1 d1 d2", tune, func(l *lab) {
		d1SeesD2 := func() bool {
			return slices.ContainsFunc(l.nodes["d1"].Members(), func(m gossip.Member) bool { return m.Name == "d2" && m.Alive })
		}
		// These numbers are above those of the leader's real views.
		require.NoError(l.t, l.nodes["m1"].SendView(l.t.Context(), "d1", 101, ""))
		require.NoError(l.t, l.nodes["m1"].SendView(l.t.Context(), "d1", 100, "d2"))
		require.True(l.t, d1SeesD2(), "a view that was overtaken is ignored")
		require.NoError(l.t, l.nodes["m1"].SendView(l.t.Context(), "d1", 102, "d2"))
		require.False(l.t, d1SeesD2(), "a newer view counts")

		l.crash("m1")
		l.start("m1")
		l.await("a view of the next term, although its number is lower", d1SeesD2)
	})
}
