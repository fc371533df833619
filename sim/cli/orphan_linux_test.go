package cli

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// workerOf returns the ID of a worker process of a parent, or 0.
func workerOf(parent int) (worker int) {
	all, _ := filepath.Glob("/proc/[0-9]*") // the pattern is valid
	for _, dir := range all {
		status, _ := os.ReadFile(dir + "/status") // empty if it has ended
		if !strings.Contains(string(status), fmt.Sprintf("\nPPid:\t%d\n", parent)) {
			continue
		}
		if args, _ := os.ReadFile(dir + "/cmdline"); strings.Contains(string(args), "--exit-with-parent") {
			_, _ = fmt.Sscan(filepath.Base(dir), &worker)
		}
	}
	return worker
}

func TestHungWorkerEndsWithItsParent(t *testing.T) {
	path := filepath.Join(t.TempDir(), "endless.yaml")
	require.NoError(t, os.WriteFile(path, []byte(endlessExploration), 0o600))
	parent := exec.CommandContext(t.Context(), "wlmsim", "explore", path, "--jobs", "1")
	parent.Env = append(os.Environ(), injectVariable+"=hang")
	parent.Stderr = new(strings.Builder)
	require.NoError(t, parent.Start())
	awaitWhileRunning(t, parent, func() bool { return workerOf(parent.Process.Pid) != 0 })
	worker := workerOf(parent.Process.Pid)
	require.NotZero(t, worker)
	require.NoError(t, parent.Process.Kill())
	_ = parent.Wait() // it was killed
	require.Eventually(t, func() bool {
		args, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", worker)) // empty for a zombie, too
		return len(args) == 0
	}, time.Minute, 10*time.Millisecond, "process %d outlives its parent", worker)
}
