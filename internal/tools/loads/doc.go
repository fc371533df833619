// Command loads measures searches under load on real OpenSearch nodes, and simulates the
// same. It prints a table: how long the median and the slow searches take, how many are
// refused whole and how many lack shards. Each real figure is the range of several runs.
//
//	go run ./internal/tools/loads bin/opensearch
//
// The machine has to be idle: the shards of the real nodes wait without using a processor,
// but all else that the nodes do does.
package main
