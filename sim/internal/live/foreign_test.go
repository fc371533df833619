package live_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/internal/live"
)

// Each file is alone in its directory, as after a first start that was killed.
func TestDataDirectoryIsRefusedOnlyForAFileThatNoReleaseWrote(t *testing.T) {
	const node = `"name": "m1", "id": "x", "roles": ["data"], "raft": "127.0.0.1:0", "gossip": "127.0.0.1:0"`
	rows := []struct {
		file, text string
		refused    bool
	}{
		{"cluster.json", `{"managers": null}`, false},
		{"cluster.json", `{"format": 3, "managers": null, "roles": {"m1": ["data"]}, "unpopulated": true}`, false},
		{"cluster.json", `{"format": 3, "managers": null, "note": "edited"}`, false},
		{"cluster.json", `{"format": 1, "managers": null, "note": "edited"}`, true},
		{"cluster.json", `{"managers": [], "workers": ["a"]}`, true},
		{"cluster.json", `{"Managers": []}`, true},
		{"cluster.json", `{"format": 3}`, true},
		{"cluster.json", `{}`, true},
		{"cluster.json", `null`, true},
		{"m1/node.json", `{` + node + `, "pid": 1}`, false},
		{"m1/node.json", `{"format": 3, ` + node + `, "pid": 1, "join": ["127.0.0.1:0"]}`, false},
		{"m1/node.json", `{` + node + `, "rack": 1}`, true},
		{"m1/node.json", `{"name": "m1", "id": "x", "roles": ["data"]}`, true},
		{"m1/node.json", `{"raft": "127.0.0.1:19301"}`, false},
		{"web/node.json", `{"version": 22}`, false},
	}
	for _, row := range rows {
		dir := t.TempDir()
		path := filepath.Join(dir, row.file)
		require.NoError(t, os.MkdirAll(filepath.Dir(path), 0o700))
		require.NoError(t, os.WriteFile(path, []byte(row.text), 0o600))

		err := live.Options{Nodes: 1, HTTP: "127.0.0.1:0", DataDir: dir}.Check(t.Context())
		if row.refused {
			require.ErrorContains(t, err, path+" was not written by wlmsim", row.text)
		} else {
			require.NoError(t, err, row.text)
		}
	}
}
