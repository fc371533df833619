package scenario_test

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/scenario"
)

func TestDigestChangesOnlyWithTheMeaning(t *testing.T) {
	const original = "remotes:\n  far:\n    skip_unavailable: true\n    groups: {g: {node_limit: 3}}\n"
	for _, row := range []struct {
		name, text string
		isSame     bool
	}{
		{"comments", "# A note.\n\nremotes: # one\n  far:\n    skip_unavailable: true\n    groups: {g: {node_limit: 3}}\n", true},
		{"Windows", "\uFEFFremotes:\r\n  far:\r\n    skip_unavailable: true\r\n    groups: {g: {node_limit: 3}}\r\n", true},
		{"one line", "remotes: {far: {skip_unavailable: true, groups: {'g': {node_limit: 3}}}}", true},
		{"another value", "remotes:\n  far:\n    skip_unavailable: true\n    groups: {g: {node_limit: 4}}\n", false},
		{"another indentation", "remotes:\n  far:\n    skip_unavailable: true\ngroups: {g: {node_limit: 3}}\n", false},
	} {
		t.Run(row.name, func(t *testing.T) {
			require.Equal(t, row.isSame, bytes.Equal(scenario.Digest([]byte(original)), scenario.Digest([]byte(row.text))))
		})
	}
}
