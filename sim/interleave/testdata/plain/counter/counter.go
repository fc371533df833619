// Package counter has a lost update between function-style atomics.
package counter

import "sync/atomic"

// Increment adds one, unless it is preempted.
func Increment(n *int32) {
	atomic.StoreInt32(n, atomic.LoadInt32(n)+1)
}
