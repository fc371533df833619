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
//  1. No mutex counts as deadlocked while a goroutine of any bubble can run, or is in a system call.
//  2. Go does not record who holds a mutex, so any goroutine that runs outside the bubbles may be the
//     holder. It delays the report by 30 seconds in which the process is not stopped, or for as long
//     as the process allocates quickly, but not beyond the -timeout of go test. The report then says
//     that a holder may still be running.
//  3. An outside holder that sleeps or waits cannot be told from a deadlock. The report says so.
//  4. The goroutines of a deadlocked bubble stay, blocked, until the process ends.
package deadlock
