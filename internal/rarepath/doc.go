// Package rarepath counts how often tests reach the paths of replication that an ordinary run
// never takes. A long run that missed one proves nothing about it, and must fail.
//
// Replicas report events, and a [Counter] turns those of one cluster into [Counts]:
//
//	counter := rarepath.NewCounter(counts)
//	counter.Observe("m1", rarepath.Started)
//	counter.Observe("m1", rarepath.SnapshotBegan)
//	counter.Observe("m1", rarepath.Started) // a kill during a snapshot
//	fmt.Println(counts, counts.Missed())
//
// Nothing here is safe for concurrent use.
package rarepath
