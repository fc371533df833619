package node_test

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/replica"
	"github.com/wlmsim/wlmsim/sim/node"
)

// The only manager is restored from a backup, so the data node's snapshot holds a group that the
// cluster does not have.
func TestNodeThatIsAheadOfTheLeaderStops(t *testing.T) {
	dir, backup := t.TempDir(), t.TempDir()
	var stopped chan error // made in the bubble, so that waiting for it lets time pass
	tune := func(c *node.Config) {
		c.Store, c.Timings.SegmentBytes = replica.Bolt(filepath.Join(dir, c.Name)), 1
		c.OnStop = func(err error) { stopped <- err }
	}
	inLab(t, "m1 d1", tune, func(l *lab) {
		stopped = make(chan error, 1)
		l.stop("m1")
		require.NoError(t, os.CopyFS(backup, os.DirFS(filepath.Join(dir, "m1"))))
		l.start("m1")
		l.awaitReady("m1")
		l.group("m1", "later", cluster.ByGroup, 1)
		l.awaitSame("m1", "d1")
		time.Sleep(time.Second) // for the snapshot
		l.stop("d1")
		l.stop("m1")

		require.NoError(t, os.RemoveAll(filepath.Join(dir, "m1")))
		require.NoError(t, os.CopyFS(filepath.Join(dir, "m1"), os.DirFS(backup)))
		l.start("m1")
		l.start("d1")
		select {
		case err := <-stopped:
			require.ErrorIs(t, err, replica.ErrDiverged)
		case <-time.After(patience):
			t.Fatal("d1 did not stop")
		}
		require.False(t, l.nodes["d1"].CaughtUp())
	})
}
