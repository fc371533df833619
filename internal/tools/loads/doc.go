// Command loads measures searches under load on real OpenSearch nodes, and simulates the
// same. It prints a table: how long the median and the slow searches take, how many are
// refused whole and how many lack shards. Each real figure is the range of several runs.
//
//	go run ./internal/tools/loads bin/opensearch
//
// Then it describes the cluster by what it says of itself, as wlmsim import does, and
// compares that with the load that it had.
//
// The machine has to be idle: the shards of the real nodes wait without using a processor,
// but all else that the nodes do does.
package main
