package scenario_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/coordinator"
	"github.com/wlmsim/wlmsim/sim/scenario"
	"github.com/wlmsim/wlmsim/wlm"
)

// These tests guard the shortcuts that make files with thousands of indices fast.

func TestTaggerSkipsNoRuleThatMatchesAnIndex(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		patterns := rapid.SliceOfN(rapid.StringMatching(`[ab*]{1,3}`), 1, 2).Draw(t, "patterns")
		index := rapid.StringMatching(`[ab]{1,3}\*?(,[ab]{1,3})?`).Draw(t, "index")
		f := &scenario.File{
			Profile: rapid.SampledFrom(wlm.ProfileNames()).Draw(t, "profile"),
			Rules:   []scenario.Rule{{Name: "r", Group: "g", Indices: patterns}},
		}
		switches, err := f.NodeSwitches()
		require.NoError(t, err)
		want := coordinator.MatchRules([]*cluster.Rule{new(f.Rules[0].Cluster("g"))}, &switches, wlm.Principal{}, index)
		require.Equal(t, want, f.Tagger().Group("", nil, index))
	})
}

func TestErrorNamesTheOneInvalidIndex(t *testing.T) {
	for _, c := range []struct{ indices, want string }{
		{"a: {},\n B: {},\n c: {}}", "f:2:2: Invalid index name [B]"},
		{"a: {},\n b: {},\n c: {}}, aliases: {b: [a]}", "f:2:2: Invalid index name [b], already exists as alias"},
	} {
		_, err := scenario.Parse("f", fmt.Appendf(nil, "cluster: {indices: {%s}", c.indices))
		require.ErrorContains(t, err, c.want)
	}
}

func TestLocalIndexIsUnknownInARemoteCluster(t *testing.T) {
	_, err := scenario.Parse("f", []byte(`
cluster: {indices: {near: {}}}
remotes: {far: {}}
steps: [{at: 1s, search: s, via: far-d1, index: near}]`))
	require.ErrorContains(t, err, `unknown index "near"`)
}

func TestSetKeepsAChangeDeepInAParsedFile(t *testing.T) {
	f := parse(t, "cluster: {indices: {logs: {takes: 1s}}}")
	f.Cluster.Indices["logs"].Takes.Fixed *= 2
	g, err := f.Set("cluster.data=2")
	require.NoError(t, err)
	require.Equal(t, f.Cluster.Indices, g.Cluster.Indices)
}
