package preempt

import (
	"fmt"
	"runtime"
	"sync"
	"sync/atomic"
)

var (
	trackers atomic.Int32
	awaited  sync.Map // This maps the ID of a goroutine to the *Holder of the mutex that it waits for.
)

// TrackHolders makes mutexes record where they are locked, until stop is called.
func TrackHolders() (stop func()) {
	trackers.Add(1)
	return func() { trackers.Add(-1) }
}

// Holder records where a mutex was last locked.
type Holder struct{ pc atomic.Uintptr }

// TrackedLock locks m and records the caller's position, if [TrackHolders] is in effect. Otherwise it does nothing
// and returns false. Only Mutex.Lock of package preempt/sync may call it, and it must do so directly, because
// TrackedLock skips a fixed number of stack frames.
func (h *Holder) TrackedLock(m *sync.Mutex) bool {
	if trackers.Load() == 0 {
		return false
	}
	if !m.TryLock() {
		var header [32]byte
		var id int
		// If the header cannot be parsed, id stays 0, which no goroutine has.
		_, _ = fmt.Sscanf(string(header[:runtime.Stack(header[:], false)]), "goroutine %d", &id)
		awaited.Store(id, h)
		m.Lock()
		awaited.Delete(id)
	}
	const skip = 3 // These frames are Callers, TrackedLock and Lock.
	var pc [1]uintptr
	runtime.Callers(skip, pc[:])
	h.pc.Store(pc[0])
	return true
}

// HolderFor returns the call that locked the mutex for which a goroutine waits, if it is known.
func HolderFor(goroutine int) (call runtime.Frame, known bool) {
	if h, waits := awaited.Load(goroutine); waits {
		call, _ = runtime.CallersFrames([]uintptr{h.(*Holder).pc.Load()}).Next()
	}
	return call, call.Function != ""
}
