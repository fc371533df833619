// Package simtest tests Go programs against a simulated cluster: the nodes are the
// simulator's own, the network is in memory, and ten minutes of retries and back-off
// take about a second.
//
// Start with [Run], or with [Explore] to test all orders of a race:
//
//	func TestBacksOff(t *testing.T) {
//		simtest.Run(t, simtest.Options{Scenario: `
//	cluster: {managers: 3, data: 2}
//	groups: {analytics: {node_limit: 5, by: username}}
//	`}, func(c *simtest.Cluster) {
//			client := &http.Client{Transport: c.Transport()}
//			response, err := client.Get(c.URL("d1") + "/_wlm/workload_group")
//			...
//		})
//	}
//
// The function runs on a simulated clock (package sim/bubble): time.Sleep(time.Hour)
// returns at once, an hour later. The program under test has to accept an
// http.RoundTripper or a dial function, since sockets do not work there.
//
// For a program that needs sockets, [Live] starts a cluster on loopback, in real time.
//
// Goroutines that the function starts must end with it. Use [Cluster.Context] instead
// of the test's context, and share no channels or timers with code outside. If a
// goroutine waits for a sync.Mutex while its holder sleeps, the simulated clock stops,
// and only the timeout of go test ends the test.
//
// Invariants:
//
//  1. Run returns after the function has returned, all faults have ended and the
//     cluster has settled. Nothing of the cluster is left.
//  2. Run checks the same invariants as `wlmsim run`, also for the requests of the
//     test's own clients. A failure has the seed and the command that repeats it.
//  3. The seed is that of the environment variable WLMSIM_SEED, the options or the
//     scenario, in this order.
//  4. A panic in the function fails the test, and FailNow ends it.
//  5. Explore fails the test with the schedule that shows the failure and the command
//     that repeats it.
//  6. The smallest form of a failure is kept in the test's fail file, which is explored
//     first from then on and removed when it no longer fails.
//  7. Groups, Users, Steps, Scenarios and Explorations generate valid scenarios that
//     pass.
package simtest
