package cli

import (
	"os"
	"path/filepath"
)

// runningBinary returns a path of the binary that this process runs. On Linux, it leads to that binary even
// after it was replaced or deleted.
func runningBinary() (string, error) { return "/proc/self/exe", nil }

// watchBinary returns a check that always succeeds, since the running binary cannot change.
func watchBinary(string) func() error { return func() error { return nil } }

// nameWorker sets the name that ps and top show for a worker, or for a node of `up --processes`, to that of its
// binary. Such a process is started as /proc/self/exe, so the kernel has named it "exe".
func nameWorker() {
	// The name is only for people, so an error is ignored.
	_ = os.WriteFile("/proc/self/comm", []byte(filepath.Base(os.Args[0])), 0)
}
