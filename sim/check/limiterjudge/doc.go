// Package limiterjudge decides whether a test's own [wlm.Limiter] was right to grant a permit, to deny one, or to let
// a search wait. The invariants of simtest.Run and simtest.Node use it, and so does simtest.TestLimiter. With
// [Judge.RequestQueue], it judges the waits in a node's own request queues in the same way.
//
// A [Judge] follows the limiter of one process of a node. Tell it what has happened, and then ask:
//
//	var j limiterjudge.Judge
//	j.Publish(state, 0)
//	j.Add(holder)
//	j.Release(holder.Bucket, time.Second)
//	j.Add(waiter)
//	if j.NeedlessWait(waiter) > limiterjudge.Grace {
//		// The limiter has lost a wake-up.
//	}
//
// [Judge.Overfull] judges a grant, [Judge.NeedlessDenial] a denial, and [Judge.NeedlessWait] a wait. Each blames the
// limiter only if no order of the concurrent calls explains what it did. [Reach] tells a lost permit from one that
// the limiter withholds for a while.
//
// A Judge is not safe for concurrent use. It reads no clock.
package limiterjudge
