package live_test

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster/replica"
	"github.com/wlmsim/wlmsim/sim/internal/live"
)

// The coordinator's snapshot is ahead of the restored manager, so the coordinator never gets ready.
func TestUpFailsIfANodeStopsDuringTheStart(t *testing.T) {
	dir, backup := t.TempDir(), t.TempDir()
	manager := filepath.Join(dir, "m1")
	options := live.Options{Nodes: 1, Coordinators: 1, HTTP: "127.0.0.1:0", DataDir: dir}
	options.Node.Timings.SegmentBytes = 1
	up := func() *live.Cluster {
		c, err := live.Up(within(t), options)
		require.NoError(t, err)
		return c
	}
	require.NoError(t, up().Close())
	require.NoError(t, os.CopyFS(backup, os.DirFS(manager)))

	c := up()
	put(t, c.Members[0], "id", "since-the-backup")
	require.Eventually(t, func() bool {
		states, _ := filepath.Glob(filepath.Join(dir, "c1", "raft", "snapshots", "*[0-9]", "state.bin"))
		for _, path := range states {
			if state, _ := os.ReadFile(path); bytes.Contains(state, []byte("since-the-backup")) {
				return true
			}
		}
		return false
	}, time.Minute, 10*time.Millisecond)
	require.NoError(t, c.Close())
	require.NoError(t, os.RemoveAll(manager))
	require.NoError(t, os.CopyFS(manager, os.DirFS(backup)))

	for _, reason := range []string{"node c1 is not ready", "an earlier run stopped"} {
		_, err := live.Up(within(t), options)
		require.ErrorIs(t, err, replica.ErrDiverged)
		require.ErrorContains(t, err, reason)
	}

	require.NoError(t, os.Rename(filepath.Join(dir, "c1"), filepath.Join(backup, "aside")))
	require.NoError(t, up().Close())
}
