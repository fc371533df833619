// Package deadlock runs a simulation in a bubble, and names the waiters if it deadlocks.
//
// Start with [Run]:
//
//	err := deadlock.Run(func(w *deadlock.Watch) {
//		defer w.Within(time.Minute, "the node does not close").Stop()
//		node.Close()
//	})
//	if e, ok := errors.AsType[*deadlock.Error](err); ok {
//		fmt.Println(e) // the cause, then a line for each waiter
//	}
//
// A bubble reports neither of the two usual deadlocks of a node. A goroutine that waits for a
// mutex stops the simulated clock, so Run watches the goroutines from outside. One that waits
// for a channel is hidden by the node's tickers, so the simulation has to bound the wait.
//
// Invariants:
//
//  1. Elapsed real time never decides: a bubble in which a goroutine can run, or is in a
//     system call, is not deadlocked.
//  2. The goroutines of a deadlocked bubble stay, blocked, until the process ends.
package deadlock
