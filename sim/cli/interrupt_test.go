//go:build unix

package cli

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/internal/campaign"
)

// Each command reads a named pipe to which nothing is written, so only the signal can end it.
func TestSignalEndsACommandThatIsReading(t *testing.T) {
	for i, command := range []string{
		"validate FILE", "run FILE", "explore FILE", "size FILE", "migrate FILE", "merge FILE", "diff . .",
		"import FILE", "up --scenario FILE", "up --users FILE", "node --name m1 --data-dir data --users FILE",
	} {
		t.Run(command, func(t *testing.T) {
			var printed strings.Builder
			c := exec.Command("wlmsim", strings.Fields(strings.ReplaceAll(command, "FILE", campaign.ResultFile))...)
			c.Dir = t.TempDir()
			c.Stderr = &printed
			path := filepath.Join(c.Dir, campaign.ResultFile)
			require.NoError(t, unix.Mkfifo(path, 0o600))
			require.NoError(t, c.Start())
			defer openOnceRead(t, c, path).Close()

			signals := []os.Signal{syscall.SIGTERM, os.Interrupt}
			require.NoError(t, c.Process.Signal(signals[i%len(signals)]))
			require.Error(t, c.Wait())
			require.Equal(t, exitInterrupted, c.ProcessState.ExitCode(), &printed)
			require.Contains(t, printed.String(), "wlmsim: interrupted")
		})
	}
}

// timeout(1) signals a process and then its group. The signals here follow each other as fast as the
// command can take them, since the system would merge two that are both pending.
func TestRepeatedInterruptLosesNoReport(t *testing.T) {
	testenv.Slow(t)
	dir := t.TempDir()
	writeFiles(t, dir, map[string]string{"a.yaml": failsEarly})
	untilFarEnough(t, func(wait time.Duration) bool {
		out := filepath.Join(t.TempDir(), "out")
		var apart time.Duration
		got := runIn(t, dir, func(c *exec.Cmd) {
			hasHandlers := func() bool { // The command creates this directory after it has installed them.
				_, err := os.Stat(out)
				return err == nil
			}
			awaitWhileRunning(t, c, hasHandlers)
			time.Sleep(wait)
			first := time.Now()
			for range 5 {
				_ = c.Process.Signal(os.Interrupt) // If the process has ended, its exit code says why.
				time.Sleep(time.Millisecond)
			}
			apart = time.Since(first)
		}, "run", "a.yaml", "--seeds", "1..50", "--jobs", "2", "--out", out)
		if apart >= sameInterrupt { // On this busy machine, the signals were those of a person.
			return false
		}
		require.Equal(t, exitInterrupted, got.code, got.stderr)
		if !strings.Contains(got.stdout, "2 of 2 runs") {
			return false
		}
		require.Contains(t, got.stdout, "incomplete: 0 of 50 runs finished: interrupted")
		require.Equal(t, 1, strings.Count(got.stdout, "2 of 2 runs"), "only the failure has an entry:\n%s", got.stdout)
		return true
	})
}

// The list of copied traces is a named pipe that nobody opens, so the command cannot end after the first Ctrl-C.
func TestSecondInterruptEndsTheCommand(t *testing.T) {
	testenv.Slow(t)
	dir := t.TempDir()
	writeFiles(t, dir, map[string]string{"a.yaml": passingScenario + "load: {l: {trace: t.csv}}\n", "t.csv": "time\n0s\n"})
	folder := filepath.Join(dir, "out", "a.3.10.0")
	require.NoError(t, os.MkdirAll(folder, 0o777))
	require.NoError(t, unix.Mkfifo(filepath.Join(folder, "wlmsim-written.txt"), 0o600))
	got := runIn(t, dir, func(c *exec.Cmd) {
		awaitWhileRunning(t, c, func() bool { // The command saves the run's result before the trace.
			_, err := os.Stat(filepath.Join(folder, campaign.ResultFile))
			return err == nil
		})
		go func() {
			for c.Process.Signal(os.Interrupt) == nil {
				time.Sleep(3 * sameInterrupt)
			}
		}()
	}, "run", "a.yaml", "--jobs", "0", "--out", "out")
	require.Equal(t, -1, got.code, "the signal has ended it")
}
