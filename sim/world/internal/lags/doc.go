// Package lags finds out what it did to searches that a node lagged behind its cluster: which of them met
// an outdated limit, and which 429s fell into a registration lag and are missing from their group's counter.
// Counts that failed for another reason get a note of their own, so that a reader does not blame a lag.
//
// Start with [Tracker]. Each cluster of a run has one:
//
//	t := lags.New(switches)
//	t.SawStep(event, node)              // for each step of each running node
//	notes := t.Notes(zero, groupNames, false) // at the end of the run
//
// A node's limit is outdated while it differs from that in the newest state that any node has published.
// Such a span gets a note if the node coordinated a search of the group in it, and if it lasted longer than
// an update usually takes; see [notableAfter].
//
// A tracker keeps nothing per search, starts no goroutine and sets no timer, so it does not change a run.
package lags
