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

// nameWorker gives a worker the name of its binary, for ps and top. The kernel has called it "exe", after
// the path by which it was started.
func nameWorker() {
	// The name is only for people, so an error is ignored.
	_ = os.WriteFile("/proc/self/comm", []byte(filepath.Base(os.Args[0])), 0)
}
