// Package suite had tests and a TestMain before it used package interleave, whose tests run them.
package suite

import "sync/atomic"

// Increment is covered by the tests.
func Increment(n *atomic.Int32) { n.Add(1) }

// Decrement is not.
func Decrement(n *atomic.Int32) { n.Add(-1) }
