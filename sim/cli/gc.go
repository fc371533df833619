package cli

import (
	"os"
	"runtime/debug"

	"github.com/wlmsim/wlmsim/internal/memwatch"
)

const (
	// defaultGCPercent is Go's default value of GOGC.
	defaultGCPercent = 100
	// liveGCPercent is the GOGC value for live nodes. Their heap is only a few megabytes, so at the
	// default of 100, a busy node would collect garbage hundreds of times a second and spend a fifth
	// of its time on that.
	liveGCPercent = 400
)

// reduceGCFrequency saves CPU time by raising GOGC from its default to 400, and sets a soft memory limit. It
// keeps any other GOGC that the user has chosen. The returned function restores both settings.
func reduceGCFrequency() (restore func()) {
	before := debug.SetGCPercent(liveGCPercent)
	if before != defaultGCPercent {
		debug.SetGCPercent(before)
	}
	stop := setSoftMemoryLimit(softMemory, 50)
	return func() {
		stop()
		debug.SetGCPercent(before)
	}
}

// limitMemoryForTrace sets a soft memory limit while a long trace (a log of searches to replay) is in
// memory. Without the limit, Go would let the heap grow to twice the trace's size between collections.
func limitMemoryForTrace() (stop func()) { return setSoftMemoryLimit(traceMemory, 5) }

// traceMemory is the soft memory limit, in bytes, for processing a log of searches. It has room for
// ten million searches.
const traceMemory = 1550 << 20

// softMemory is the soft memory limit, in bytes, that applies while GOGC is raised. As the process
// nears this size, Go collects garbage more often again.
const softMemory = 550 << 20

// setSoftMemoryLimit calls [memwatch.LimitSoftly], unless the user has set GOMEMLIMIT.
func setSoftMemoryLimit(soft, garbagePercent int64) (stop func()) {
	if os.Getenv("GOMEMLIMIT") != "" {
		return func() {}
	}
	return memwatch.LimitSoftly(soft, garbagePercent)
}
