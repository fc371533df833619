// Package holders explains 429s. At each 429 of a load, it records who held the permits of the full bucket, and
// what their searches were waiting for. For a full search pool, it records who occupied the threads. A holder is
// the load or step of the scenario that sent such a search. It explains the waits in a request queue in the same way,
// from the holders at the start of each wait.
//
// Start with [Tracker]. It follows the permits through the named steps (package probe) that the nodes report:
//
//	t := holders.New(holders.Config{HolderOf: loadOf, Charged: charged, Cluster: view})
//	t.Begin(id, holders.Attempt{Segment: lastChange}) // before each attempt of a load
//	t.SawStep(event)                                  // for each step of each node
//	t.End(id)
//	t.Explain(periods, groupNames) // at the end of the run
//
// The holders are counted at every such 429, from totals that each bucket keeps up to date. The counts go into a
// [tally], which sums the 429s of one limit between two changes of the run, such as faults or updates.
//
// To find out what the holders' searches are waiting for, the tracker must look into the nodes. Such a look is an
// [inspection]. It is expensive, so only a sample of the 429s is inspected once there are many 429s or permits;
// see [exactUpTo]. An inspection also happens when a coordinator's pause or hold ends; see [Tracker.Resuming]. A
// hold is a fault that stops searches at a named step.
//
// An explanation names a fault only if the fault accounts for enough of the time for which permits were held. That
// time is known only when a permit is released, so the decision is made then; see [stall.isMinor].
//
// A tracker keeps one entry for each permit that is held and each attempt in flight, and one tally for
// each limit or pool with 429s between two changes of the run. Of a search that has ended, it keeps only a shared
// permit that the owner still counts. It starts no goroutine and sets no timer, so it does not change a run.
package holders
