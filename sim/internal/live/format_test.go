package live_test

import (
	"encoding/json"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/lockfile"
	"github.com/wlmsim/wlmsim/sim/internal/live"
)

// directoryOfFormat3 returns the data directory of a cluster of one node, whose Raft log is unreadable.
func directoryOfFormat3(t *testing.T) string {
	dir := t.TempDir()
	require.NoError(t, os.MkdirAll(filepath.Join(dir, "m1", "raft"), 0o700))
	for name, text := range map[string]string{
		"cluster.json":    `{"format": 3, "managers": ["m1"]}`,
		"m1/node.json":    `{"format": 3, "name": "m1", "id": "AAAAAAAAAAAAAAAAAAAAAQ", "raft": "", "started": true}`,
		"m1/raft/raft.db": "damaged",
	} {
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))
	}
	return dir
}

func storedFormat(t *testing.T, path ...string) int {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(path...))
	require.NoError(t, err)
	var marker struct{ Format int }
	require.NoError(t, json.Unmarshal(text, &marker))
	return marker.Format
}

// Guards against a kill that leaves new records in a directory which an earlier release still accepts.
func TestFormatIsRaisedBeforeTheRaftLogIsOpened(t *testing.T) {
	dir := directoryOfFormat3(t)
	_, err := live.Up(t.Context(), live.Options{Nodes: 1, HTTP: "127.0.0.1:0", DataDir: dir, Node: options(t)})
	require.ErrorContains(t, err, "raft.db")
	require.Greater(t, storedFormat(t, dir, "cluster.json"), 3)
	require.Greater(t, storedFormat(t, dir, "m1", "node.json"), 3)
}

func TestFormatStaysWhileTheNodesOfAnEarlierReleaseRun(t *testing.T) {
	dir := directoryOfFormat3(t)
	lock, err := lockfile.Acquire(filepath.Join(dir, "m1", "lock"))
	require.NoError(t, err)
	defer lock.Close()

	_, err = live.Up(t.Context(), live.Options{Nodes: 1, HTTP: "127.0.0.1:0", DataDir: dir, Node: options(t)})
	require.ErrorContains(t, err, "is in use")
	require.Equal(t, 3, storedFormat(t, dir, "cluster.json"))
	require.Equal(t, 3, storedFormat(t, dir, "m1", "node.json"))
}
