package cli

import (
	"cmp"
	"context"
	"os"
	"os/exec"
	"slices"
	"strings"
)

// workerStarter returns a function that prepares this binary to run as a worker process.
//
// The worker gets its flags from args only, so the WLMSIM_ variables that set flags are removed from
// its environment. It runs in its own process group, so that Ctrl-C reaches only the parent, which
// then stops the workers.
func workerStarter() func(args ...string) *exec.Cmd {
	path, err := runningBinary()
	checkUnchanged := watchBinary(path)
	return func(args ...string) *exec.Cmd {
		c := exec.Command(path, args...)
		c.Args[0] = os.Args[0]
		c.Err = cmp.Or(err, checkUnchanged(), c.Err)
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

// becomeWorker makes this process exit at once when its parent dies, until release is called. Nobody is
// left to read its results then, and a hung simulation would not notice a cancellation.
func becomeWorker() (release func()) {
	nameWorker()
	parent, stopWatching := withParent(context.Background())
	keepRunning := context.AfterFunc(parent, func() { os.Exit(exitInterrupted) })
	return func() {
		keepRunning()
		stopWatching()
	}
}
