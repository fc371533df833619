package scenario_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/scenario"
)

func TestRemoteValidationErrors(t *testing.T) {
	const far = "remotes: {far: {groups: {g: {}}}}\n"
	for text, want := range map[string]string{
		"remotes: {eu-west: {}}": "invalid alias",
		"remotes: {d1: {}}":      "reserved for selecting nodes",
		"groups: {g: {}}\nremotes: {far: {rules: {r: {group: g, indices: [logs]}}}}": `2:36: unknown group "g"`,
		far + "groups: {far-h: {}}":                                   "belongs to remote cluster far",
		far + "steps: [{at: 0s, put_group: far-g, node_limit: 1}]":    "via far-m1",
		far + "steps: [{at: 0s, put_group: h, via: far-m1}]":          "on far, use far-h",
		far + `steps: [{at: 0s, search: s, index: "fra:*"}]`:          `unknown remote cluster "fra"`,
		far + `steps: [{at: 0s, search: s, index: "far:log"}]`:        `did you mean "far:logs"`,
		far + "steps: [{at: 0s, link: [far, far-d1], loss: 1}]":       "far-d1 is on two sides",
		far + "explore: {node: m1, actors: {one: [{search: first}]}}": "cannot be explored",
	} {
		_, err := scenario.Parse("remote.yaml", []byte(text))
		require.ErrorContains(t, err, want, text)
	}
}

func TestRemotePerUserLimitGetsAWarning(t *testing.T) {
	f, err := scenario.Parse("remote.yaml", []byte("remotes: {far: {groups: {g: {node_limit: 1, by: username}}}}"))
	require.NoError(t, err)
	require.ErrorContains(t, f.Warnings(), "does not forward the user")
}
