package interleave

import (
	"runtime"
	"unsafe"
)

// record is what the runtime reports about a goroutine. It is identical to wlmsimThread in
// sim/exact/overlay/hooks.go.txt.
type record = struct {
	G, Lock      unsafe.Pointer // the goroutine; the sync.Mutex or sync.RWMutex of its operation
	ID           uint64         // in stack traces
	Op           byte           // what it does next
	Ready, Ended bool           // Ready: it waits for the controller
	N            int            // the number of ready cases of a select, and then the controller's reply
	Value        any            // the request, panic value or fatal error
	Stack        stack
	Hash         uint64 // of the stack of an opOther
	Skip         *skip
}

// skip lists the opOther operations that the runtime need not report, because they are no
// preemption points. In a node that is two thirds of all operations.
type skip = struct {
	All    bool         // during Setup
	Hashes [4096]uint64 // a cache of stacks, indexed by the top bits of their hashes
}

type stack = [24]uintptr

// The values of Op.
const (
	opOther    = '.' // the controller need not understand it
	opLock     = 'L'
	opTryLock  = 'T'
	opUnlock   = 'U'
	opDrain    = 'D' // a writer has locked new readers out, and waits for the others
	opRLock    = 'l'
	opTryRLock = 't'
	opRUnlock  = 'u'
	opStart    = 's'
	opTimer    = 'a' // the start of a timer's function
	opWake     = 'w'
	opYield    = 'y' // runtime.Gosched
	opIdle     = 'i' // synctest.Wait
	opSelect   = '?' // a select with several ready cases
	opRequest  = 'c'
	opPanic    = 'p'
	opFatal    = 'f'
)

// hooks is nil without the overlay.
var hooks, _ = any(new(runtime.Frames)).(interface {
	// WlmsimBubble calls f in a new bubble. It panics if goroutines are left.
	WlmsimBubble(f func())
	// WlmsimControl makes the calling goroutine the controller of its bubble.
	WlmsimControl()
	// WlmsimAdopt returns the next new goroutine, or nil.
	WlmsimAdopt() *record
	WlmsimResume(*record)
	// WlmsimNextTimer returns the time of the next timer in Unix nanoseconds, or 0.
	WlmsimNextTimer() int64
	// WlmsimCall parks the calling thread with opRequest.
	WlmsimCall(request any) (reply int, isThread bool)
})

// request is a function that the controller calls for a thread. Unlike shared state under a lock,
// it does not synchronize threads. It may set the thread's N as its reply.
type request func(*execution)

// tell has the controller call r. It reports false if the calling goroutine is not explored.
func tell(r request) bool {
	if hooks == nil {
		return false
	}
	_, isThread := hooks.WlmsimCall(r)
	return isThread
}
