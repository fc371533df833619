// Package throttling tests that each key of a group's throttling, and each attribute, works everywhere.
//
// The API, the player, the checks, the explanations, the fast model, size and import each interpret these
// settings. One that ignores a new key still runs, and gives the result without it. So the tests require an
// example of each field of cluster.Throttling and of each row of package throttleby. They take it through
// all those places, with one subtest for each, and a failure names the code to change.
package throttling
