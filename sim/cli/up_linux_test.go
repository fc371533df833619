package cli

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/testenv"
)

// If a restarted node ran a rebuilt binary beside the old nodes, the mixed results would look like a race.
func TestRestartedNodeRunsTheBinaryOfUp(t *testing.T) {
	testenv.Slow(t)
	original, err := exec.LookPath("wlmsim")
	require.NoError(t, err)
	dir := t.TempDir()
	binary := filepath.Join(dir, "wlmsim")
	// Another process writes the copy. A child that this process forked while it had the file open for writing
	// would make the start fail with ETXTBSY.
	build := func() { require.NoError(t, exec.Command("cp", original, binary).Run()) }
	build()
	t.Setenv("PATH", dir+":"+os.Getenv("PATH"))
	c := startControlled(t, "--processes", "--allow-faults", "--nodes", "1")
	binaryOfUp, err := os.Stat(binary)
	require.NoError(t, err)

	restart := func() {
		t.Helper()
		c.ctl("kill m1")
		process := fmt.Sprintf("/proc/%d/", c.ctl("start m1").Node("m1").PID)
		binaryOfNode, err := os.Stat(process + "exe")
		require.NoError(t, err)
		require.True(t, os.SameFile(binaryOfUp, binaryOfNode), "the node runs another binary")
		require.Equal(t, "wlmsim\n", procFile(process+"comm"), "the name that ps and top show")
		require.Regexp(t, "^wlmsim\x00node\x00", procFile(process+"cmdline"))
	}
	require.NoError(t, os.Remove(binary))
	build()
	restart()

	require.NoError(t, os.Remove(binary))
	restart()
}

func TestPausedNodeEndsWithItsParent(t *testing.T) {
	c := startControlled(t, "--processes", "--allow-faults", "--nodes", "1")
	c.ctl("pause m1")
	require.NoError(t, c.process.Process.Kill())
	require.Error(t, c.process.Wait())

	pid := c.Nodes[0].PID
	hasEnded := func() bool { return procFile(fmt.Sprintf("/proc/%d/cmdline", pid)) == "" }
	require.Eventually(t, hasEnded, time.Minute, pollInterval, "process %d outlives its parent", pid)
}

// procFile returns the text of a file in /proc, or "" if its process has ended.
func procFile(path string) string {
	text, _ := os.ReadFile(path)
	return string(text)
}
