// Slowlog imports a real OpenSearch cluster under load, from its counters and with its own slow
// log, and prints observed beside simulated metrics. It fails if the slow log's searches are
// not those that were served, or if a simulation is far from what was observed.
//
//	go run ./internal/tools/slowlog bin/opensearch
package main
