package scenario_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/scenario"
)

func TestOnlySavedFilesDefaultToFastDetection(t *testing.T) {
	const (
		steps  = "steps: [{at: 1s, pause: d1}]\n"
		header = "# check: settles\n# message: there is no leader\n# seed: 2\n"
	)
	for _, row := range []struct{ name, text, want string }{
		{"a user's file", steps, "opensearch"},
		{"a user's comment that resembles a header", "# check: that a pause is harmless\n" + steps, "opensearch"},
		{"a header below the first key", steps + header, "opensearch"},
		{"a file of the first format", "version: 1\nname: old\n", "opensearch"},
		{"a user's choice", "cluster: {failure_detection: fast}\n" + steps, "fast"},
		{"a shrunk file", header + steps, "fast"},
		{"a shrunk file with a user's comment", "\n---\n# See the ticket.\n\n" + header + steps, "fast"},
		{"a shrunk file from Windows", "\uFEFF" + strings.ReplaceAll(header+steps, "\n", "\r\n"), "fast"},
		{"a shrunk file that names a detection", header + "cluster: {failure_detection: opensearch}\n" + steps, "opensearch"},
		{"a generated test", "generated: true\n" + steps, "fast"},
		{"a recording", "# Recorded by wlmsim up. It expects what the live nodes answered.\n# Not replayed.\n" + steps, "fast"},
		{"a recording's first comment", "# Recorded by wlmsim up. It expects what the live nodes answered.\n" + steps, "opensearch"},
		{"a user's comments with two words of a header", "# check: the pause\n# message: ask first\n" + steps, "opensearch"},
		{"a current shrunk file", "# check: settles\n# failure: there is no leader\n# seed: 2\n" + steps, "opensearch"},
		{"an exploration", "explore: {node: m1, actors: {one: [{search: a}]}}", "opensearch"},
	} {
		t.Run(row.name, func(t *testing.T) {
			f, err := scenario.Parse("test.yaml", []byte(row.text))
			require.NoError(t, err)
			require.Equal(t, row.want, f.Filled().Cluster.FailureDetection)
		})
	}
}
