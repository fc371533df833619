// Package holders explains 429s: it records who held the permits of the full bucket at the moment of
// each, and what these holders were waiting for. For a full search pool, it records who had the threads.
//
// Start with [Tracker]. It follows the permits through the steps that the nodes report:
//
//	t := holders.New(holders.Config{HolderOf: loadOf, Charged: charged, Cluster: view})
//	t.Begin(id, holders.Attempt{Segment: lastChange}) // before each attempt of a load
//	t.SawStep(event)                                  // for each step of each node
//	t.End(id)
//	t.Explain(periods, groupNames) // at the end of the run
//
// The holders are counted at every 429, from totals that each bucket keeps up to date. What they wait
// for takes a look at the nodes, so it is sampled once there are many 429s or holders; see [exactUpTo].
// It is also looked up when a coordinator's pause or hold ends; see [Tracker.Resuming]. Whether a fault
// explains enough of a permit's time to be named is decided at its release; see [stall.isMinor].
//
// A tracker keeps one entry for each permit that is held and each attempt in flight, and one tally for
// each limit or pool with 429s between two changes of the run. It keeps nothing about a search that has
// ended, starts no goroutine and sets no timer, so it does not change a run.
package holders
