// Package threads tests simtest as users run it: on several threads, where the events of one simulated instant race.
// The tests of package simtest itself use one processor. This package has only tests, which make test-plain runs on
// four threads.
package threads
