package memwatch

import (
	"runtime/debug"
	"runtime/metrics"
	"time"

	"github.com/wlmsim/wlmsim/internal/periodic"
)

// LimitSoftly sets Go's soft memory limit to soft bytes until stop is called.
//
// A process that needs more than the limit would spend most of its time collecting garbage. So the
// limit is adjusted twice a second, to stay at least garbagePercent above the memory in use. But it
// never exceeds the limit that applied before the call.
func LimitSoftly(soft, garbagePercent int64) (stop func()) {
	// Read the current limit, which a negative argument does without changing it. Never set a higher limit than
	// this ceiling, because the process may have derived it from the available memory.
	ceiling := debug.SetMemoryLimit(-1)
	used := []metrics.Sample{{Name: "/gc/heap/live:bytes"}, {Name: "/memory/classes/heap/stacks:bytes"}}
	adjust := func() {
		metrics.Read(used)
		inUse := int64(used[0].Value.Uint64() + used[1].Value.Uint64())
		withGarbage := inUse * (100 + garbagePercent) / 100
		debug.SetMemoryLimit(min(ceiling, max(soft, withGarbage)))
	}
	adjust()
	stopAdjusting := periodic.Every(time.Second/2, adjust)
	return func() {
		stopAdjusting()
		debug.SetMemoryLimit(ceiling)
	}
}

// WorkerLimit is the GOMEMLIMIT of the worker processes that package sim/internal/campaign starts, unless the user
// has set another.
const WorkerLimit = "1400MiB"
