// Package fuzz generates the tests of `wlmsim fuzz` and sums up what they reached.
//
// Start with [Generate], which turns a seed into the text of a scenario file:
//
//	test := fuzz.Generate(seed, nil)
//	f, err := scenario.Parse(test.Name, test.Text)
//
// Odd seeds give small races to explore (race.go), even seeds clusters under load and
// faults (cluster.go). The invariants judge them, and correct code passes every one. Every tenth
// seed adds a remote cluster (remote.go), every twentieth cuts off leaders (replication.go), and
// every fortieth is a crowd (crowd.go).
//
// Bugs of a throttle show at a full bucket, so most searches and changes of a test aim at
// one bucket. Each test also leaves out a random part of the actions (swarm testing), which
// makes rare combinations of the others more frequent.
package fuzz
