package simtest

import (
	"github.com/wlmsim/wlmsim/applier"
	"github.com/wlmsim/wlmsim/wlm"
)

// Plugin is your code in one node; see [Options]. A panic in it fails the test.
type Plugin struct {
	// Limiter grants the node's permits in place of the built-in ledger, so the switch acquire
	// has no effect; nil: the ledger does. The context of its Acquire ends when the client
	// disconnects, cancel_after_time_interval expires or the node stops.
	//
	// The test fails if more searches of a bucket run than the highest of their limits. After
	// the last search, each bucket of each running node gets further calls of Acquire, with its
	// last limit: it must grant exactly that many permits. The invariants rejection_justified and
	// buckets_distinct assume the built-in ledger, and are not checked.
	Limiter wlm.Limiter

	// Listeners are notified of each cluster state after it is published, in order, and after
	// the throttle's own listener. An error from one fails the test.
	Listeners []applier.Listener
}
