package exclusiverun

import (
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
)

var (
	process sync.RWMutex
	holder  atomic.Pointer[string] // ID of the goroutine that has called Take, or nil
)

// Take acquires the turn, the process-wide lock on simulations, until [End] is called. It first waits until no
// other goroutine has the turn or shares it. In a bubble it does nothing, and returns false. It panics if the
// calling goroutine already has the turn, since it would wait for itself.
func Take() bool {
	id, inBubble := caller()
	if inBubble {
		return false
	}
	requireNotHolder(id)
	process.Lock()
	holder.Store(&id)
	return true
}

// End calls cleanUp, and then ends the turn that [Take] has begun. In a bubble it does nothing.
func End(cleanUp func()) {
	if _, inBubble := caller(); inBubble {
		return
	}
	if holder.Swap(nil) == nil {
		panic("exact: End called without Begin")
	}
	cleanUp()
	process.Unlock()
}

// Share is for a simulation that may run beside others, but not beside a deterministic run. It waits until no
// goroutine has the turn (see [Take]), and keeps Take waiting until release is called. The caller must not call
// Share or Take again before that. In a bubble it does nothing. Like Take, it panics if the calling goroutine has
// the turn.
func Share() (release func()) {
	id, inBubble := caller()
	if inBubble {
		return func() {}
	}
	requireNotHolder(id)
	process.RLock()
	return process.RUnlock
}

func requireNotHolder(id string) {
	if h := holder.Load(); h != nil && *h == id {
		panic("exact: runs cannot be nested: call End before this goroutine starts another run")
	}
}

// caller returns the ID of the calling goroutine, and whether it is in a bubble. It reads both from the first line
// of the goroutine's stack, such as "goroutine 7 [running, synctest bubble 3]:", because Go has no API for either.
func caller() (id string, inBubble bool) {
	var stack [256]byte
	header, _, _ := strings.Cut(string(stack[:runtime.Stack(stack[:], false)]), "\n")
	return strings.Fields(header)[1], strings.Contains(header, "synctest bubble")
}
