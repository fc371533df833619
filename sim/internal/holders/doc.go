// Package holders explains 429s: it records who held the permits of the full bucket at the moment of
// each, and what these holders were waiting for.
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
// for takes a look at the whole cluster, so it is sampled once there are many 429s; see [exactUpTo].
//
// A tracker keeps one entry for each permit that is held and each attempt in flight, and one tally for
// each group that was throttled between two changes of the run. It keeps nothing about a search that has
// ended, starts no goroutine and sets no timer, so it does not change a run.
package holders
