//go:build !linux

package cli

import "os"

// runningBinary returns the path from which this process was started. Another binary may be there by now.
func runningBinary() (string, error) { return os.Executable() }

// nameWorker does nothing, since a worker already has the name of its binary.
func nameWorker() {}
