package cli

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"slices"
	"strings"
	"syscall"
)

// workerStarter returns a function that prepares this binary to run as a worker process.
//
// The worker gets its flags from args only, so the WLMSIM_ variables that set flags are removed from
// its environment. It runs in its own process group, so that Ctrl-C reaches only the parent, which
// then stops the workers.
func workerStarter() func(args ...string) *exec.Cmd {
	path, pathErr := runningBinary()
	original, statErr := os.Stat(path)
	return func(args ...string) *exec.Cmd {
		c := exec.Command(path, args...)
		c.Args[0] = os.Args[0]
		if c.Err = errors.Join(c.Err, pathErr, statErr); c.Err == nil {
			c.Err = checkUnchanged(path, original)
		}
		c.Env = slices.DeleteFunc(os.Environ(), func(v string) bool {
			// WLMSIM_STARTUP_SEED is kept, because it configures the Go runtime's randomness rather than a
			// flag.
			return strings.HasPrefix(v, "WLMSIM_") && !strings.HasPrefix(v, "WLMSIM_STARTUP_SEED=")
		})
		c.SysProcAttr = newProcessGroup()
		killWithParent(c.SysProcAttr)
		return c
	}
}

// checkUnchanged returns an error if the binary at path is no longer the original.
func checkUnchanged(path string, original os.FileInfo) error {
	now, err := os.Stat(path)
	if err != nil || !os.SameFile(original, now) || now.Size() != original.Size() {
		return fmt.Errorf("the binary %s has changed since this command started: run the command again", path)
	}
	return nil
}

// becomeWorker prepares this process for the signals and the death of its parent, until release is called.
func becomeWorker() (release func()) {
	nameWorker()
	// A service manager sends SIGTERM to every process, and then the parent sends its own. That second
	// signal must not end the worker before it has written its findings.
	repeated := make(chan os.Signal, 1)
	signal.Notify(repeated, syscall.SIGTERM)

	// A worker exits at once when its parent dies, since nobody is left to read its results.
	parent, stopWatching := withParent(context.Background())
	keepRunning := context.AfterFunc(parent, func() { os.Exit(exitInterrupted) })
	return func() {
		keepRunning()
		stopWatching()
		signal.Stop(repeated)
	}
}
