package cli

import (
	"os"
	"runtime/debug"
	"runtime/metrics"
	"time"

	"github.com/wlmsim/wlmsim/internal/periodic"
)

const (
	// usualGarbage is Go's own, unless GOGC says otherwise.
	usualGarbage = 100
	// liveGarbage is how much of it a live node makes before it is collected,
	// in percent of what is in use: a few megabytes, which Go would go through
	// hundreds of times a second under load, for a fifth of the time.
	liveGarbage = 400
)

// collectLess makes this process collect its garbage less often, unless it was
// told how often, and returns what takes that back.
func collectLess() (back func()) {
	before := debug.SetGCPercent(liveGarbage)
	if before != usualGarbage {
		debug.SetGCPercent(before)
	}
	stop := boundGarbage(softMemory, 50)
	return func() {
		stop()
		debug.SetGCPercent(before)
	}
}

// boundLongTrace keeps garbage from doubling the memory that the rows of a long trace need.
func boundLongTrace() (stop func()) { return boundGarbage(traceMemory, 5) }

// traceMemory is like softMemory, with room for ten million searches.
const traceMemory = 1550 << 20

// softMemory is the size of the process from which garbage is collected more often.
const softMemory = 550 << 20

// boundGarbage sets a soft memory limit until stop is called, unless GOMEMLIMIT has. The limit stays
// above what is in use, or else a large cluster would do little but collect.
func boundGarbage(soft, garbagePercent int64) (stop func()) {
	if os.Getenv("GOMEMLIMIT") != "" {
		return func() {}
	}
	ceiling := debug.SetMemoryLimit(-1) // see exitBeforeOutOfMemory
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
