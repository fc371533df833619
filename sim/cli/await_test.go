package cli

import (
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// awaitWhileRunning waits until a condition holds that a started command is to bring about. If the command exits
// first, or takes five minutes, the test fails with the command's output.
func awaitWhileRunning(t testing.TB, c *exec.Cmd, holds func() bool) {
	t.Helper()
	require.NoError(t, pollWhileRunning(c, holds))
}

func pollWhileRunning(c *exec.Cmd, holds func() bool) error {
	for deadline := time.Now().Add(5 * time.Minute); ; time.Sleep(2 * time.Millisecond) {
		// Look at the process first. The condition may have become true just before it exited.
		hasExited := isZombie(c.Process.Pid)
		if holds() {
			return nil
		}
		if hasExited || time.Now().After(deadline) {
			_ = c.Process.Kill()      // It fails only if the process has ended.
			c.WaitDelay = time.Second // The command's children may keep its output open.
			_ = c.Wait()              // The message says how it has ended.
			if hasExited {
				return fmt.Errorf("%v has ended too early (%v); its output:\n%s", c.Args, c.ProcessState, outputOf(c))
			}
			return fmt.Errorf("the test has waited for %v too long; its output:\n%s", c.Args, outputOf(c))
		}
	}
}

// isZombie reports whether a process has exited, but its parent has not waited for it yet. It is always false on a
// system without /proc, such as macOS.
func isZombie(pid int) bool {
	status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	return strings.Contains(string(status), "State:\tZ")
}

// outputOf returns what a command that has ended wrote to buffers and regular files.
func outputOf(c *exec.Cmd) (text string) {
	for _, stream := range []any{c.Stdout, c.Stderr} {
		switch stream := stream.(type) {
		case fmt.Stringer:
			text += stream.String()
		case *os.File:
			if info, err := os.Stat(stream.Name()); err == nil && info.Mode().IsRegular() {
				written, _ := os.ReadFile(stream.Name()) // The test is failing anyway.
				text += string(written)
			}
		}
	}
	return text
}
