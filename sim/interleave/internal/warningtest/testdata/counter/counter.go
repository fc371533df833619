// Package counter loses updates, and appears on no stack of a preemption point.
package counter

import "sync/atomic"

// Increment adds one to n.
func Increment(n *int32) {
	old := atomic.LoadInt32(n)
	atomic.StoreInt32(n, old+1)
}
