// Package growth finds work that grows faster than the scenario that causes it.
//
// dimensions_test.go has a table of scenarios, each of which grows in one dimension, such as rules or
// faults. The test parses, runs and reports each at sizes N and 10 N, and compares the bytes allocated.
// Unlike times, those repeat on any machine. It needs exact seeds, so make test-full runs it.
//
// A loop that allocates nothing shows only in the benchmark, which times the same table. To find such a
// loop, select its row and add -cpuprofile, or -memprofile for one that the test has found.
//
//	go run ./sim/internal/tools/exactgo test -run '^$' -bench . ./internal/repotest/growth
package growth
