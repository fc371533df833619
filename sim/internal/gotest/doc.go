// Package gotest has the parts of the go test command that replays a failure of the running test.
package gotest
