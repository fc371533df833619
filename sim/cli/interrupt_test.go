//go:build unix

package cli

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"github.com/wlmsim/wlmsim/sim/campaign"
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
			// Opening the pipe waits until the command has opened its end.
			pipe, err := os.OpenFile(path, os.O_WRONLY, 0)
			require.NoError(t, err)
			defer pipe.Close()

			signals := []os.Signal{syscall.SIGTERM, os.Interrupt}
			require.NoError(t, c.Process.Signal(signals[i%len(signals)]))
			require.Error(t, c.Wait())
			require.Equal(t, exitInterrupted, c.ProcessState.ExitCode(), &printed)
			require.Contains(t, printed.String(), "wlmsim: interrupted")
		})
	}
}
