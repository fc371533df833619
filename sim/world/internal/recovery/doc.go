// Package recovery tests that a simulated cluster serves its load again after each kind of fault. It is a
// package of its own because the tests of sim/world use one processor and come last in go test ./..., where
// they would leave the others idle for minutes.
package recovery
