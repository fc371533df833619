package cli

import (
	"bufio"
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/internal/campaign"
	"github.com/wlmsim/wlmsim/sim/internal/report"
)

func TestClosedTerminalKeepsTheReports(t *testing.T) {
	testenv.Slow(t)
	skipUnderNohup(t)
	for _, stdout := range []string{"redirected", "terminal", "pipe without a reader"} {
		t.Run(stdout, func(t *testing.T) {
			dir := t.TempDir()
			writeFiles(t, dir, map[string]string{"a.yaml": "cluster: {managers: 1, data: 1}\nload: {web: {rate: 20/s, for: 10s}}"})
			keyboard, terminal := openTerminal(t)
			c := exec.CommandContext(t.Context(), "wlmsim", "run", "a.yaml", "--seeds=1..10000", "--jobs=1", "--format=json", "--out=out")
			c.Dir, c.Stdin, c.Stdout, c.Stderr = dir, terminal, terminal, terminal
			c.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Setctty: true}

			var redirected bytes.Buffer
			switch stdout {
			case "redirected":
				c.Stdout = &redirected
			case "pipe without a reader":
				reader, writer, err := os.Pipe()
				require.NoError(t, err)
				defer writer.Close()
				require.NoError(t, reader.Close())
				c.Stdout = writer
			}

			require.NoError(t, c.Start())
			awaitWhileRunning(t, c, func() bool {
				finished, _ := filepath.Glob(filepath.Join(dir, "out", "*", campaign.ResultFile)) // The pattern is valid.
				return len(finished) > 1
			})
			require.NoError(t, keyboard.Close())
			err := c.Wait()

			require.Equal(t, exitInterrupted, c.ProcessState.ExitCode(), err)
			require.FileExists(t, filepath.Join(dir, "out", "index.html"))
			if stdout == "redirected" {
				results, err := report.Read(&redirected)
				require.NoError(t, err)
				require.NotEmpty(t, results)
			}
		})
	}
}

// startUntilOutput starts a command with a temporary directory of its own, and waits for its first line.
func startUntilOutput(t *testing.T, args ...string) (c *exec.Cmd, temporary string) {
	temporary = t.TempDir()
	c = exec.CommandContext(t.Context(), args[0], args[1:]...)
	c.Env = append(os.Environ(), "TMPDIR="+temporary)
	stdout, err := c.StdoutPipe()
	require.NoError(t, err)

	require.NoError(t, c.Start())
	_, err = bufio.NewReader(stdout).ReadString('\n')
	require.NoError(t, err)
	return c, temporary
}

func TestUpRemovesItsDataAfterAHangup(t *testing.T) {
	testenv.Slow(t)
	skipUnderNohup(t)
	c, temporary := startUntilOutput(t, "wlmsim", "up", "--http=127.0.0.1:0", "--format=json")

	require.NoError(t, c.Process.Signal(syscall.SIGHUP))
	require.NoError(t, c.Wait())

	left, err := os.ReadDir(temporary)
	require.NoError(t, err)
	require.Empty(t, left)
}

// No wait could show that a signal has no effect, so the test reads which signals the kernel discards.
func TestUpIgnoresHangupsUnderNohup(t *testing.T) {
	testenv.Slow(t)
	c, _ := startUntilOutput(t, "nohup", "wlmsim", "up", "--http=127.0.0.1:0", "--format=json", "--exit-with-parent")

	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", c.Process.Pid))
	require.NoError(t, err)
	require.NoError(t, c.Process.Signal(syscall.SIGTERM))
	require.NoError(t, c.Wait())

	mask := regexp.MustCompile(`SigIgn:\s*(\w+)`).FindSubmatch(status)
	if mask == nil {
		t.Skip("this kernel does not list ignored signals")
	}
	ignored, err := strconv.ParseUint(string(mask[1]), 16, 64)
	require.NoError(t, err)
	require.NotZero(t, ignored&(1<<(syscall.SIGHUP-1)))
}
