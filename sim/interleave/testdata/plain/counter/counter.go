// Package counter has a lost update between function-style atomics.
package counter

import "sync/atomic"

// Increment adds one, unless it is preempted.
func Increment(n *int32) {
	atomic.StoreInt32(n, atomic.LoadInt32(n)+1)
}

// Flags is part of a log.Logger.
type Flags interface {
	Flags() int
	SetFlags(int)
}

// IncrementFlags has the same bug between two calls into the standard library.
func IncrementFlags(f Flags) {
	f.SetFlags(f.Flags() + 1)
}
