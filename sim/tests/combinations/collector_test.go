//go:build exact

package combinations

import (
	"os"
	_ "unsafe" // for go:linkname
)

// garbageLimit is the overlay's function that decides when a run collects garbage.
//
//go:linkname garbageLimit runtime.wlmsimGarbageLimit
var garbageLimit func(inUse uint64) uint64

func init() {
	if os.Getenv(collectOften) != "" {
		garbageLimit = func(uint64) uint64 { return 256 << 10 }
	}
}
