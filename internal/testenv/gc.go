package testenv

import (
	"os"
	"runtime/debug"
)

// Tests make much garbage on small heaps, so plain go test gets the GOGC that make sets. That saves a
// tenth of a simulation's time.
func init() {
	if os.Getenv("GOGC") == "" {
		debug.SetGCPercent(400)
	}
}
