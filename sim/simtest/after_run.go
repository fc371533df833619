package simtest

import (
	"fmt"
	"runtime"
	"strings"

	"github.com/wlmsim/wlmsim/sim/internal/player"
	"github.com/wlmsim/wlmsim/sim/node"
	"github.com/wlmsim/wlmsim/sim/world"
)

// stopped reports whether [Run] has stopped the cluster.
func (c *Cluster) stopped() bool { return c.player().Stopped() }

// rejectAfterRun fails the test if the cluster has stopped. If it returns true, the call must return at once.
func (c *Cluster) rejectAfterRun(call string) bool {
	if !c.stopped() {
		return false
	}
	c.t.Helper()
	c.failAfterRun(fmt.Errorf("%s: %w", call, player.ErrStopped))
	return true
}

// failAfterRun fails the test that has called [Run], and ends it if that test is the caller.
//
// The caller can also be another test, such as a parallel subtest that reads the counters. FailNow would
// then make package testing end the process, so failAfterRun returns. The failed call must then return a
// value that its caller can use without a panic.
func (c *Cluster) failAfterRun(err error) {
	c.t.Helper()
	defer func() {
		// If Run was called in a subtest that has completed, Errorf fails its parents, and then panics.
		if p := recover(); p != nil && !strings.HasPrefix(fmt.Sprint(p), "Fail in goroutine after") {
			panic(p)
		}
	}()
	c.t.Errorf("simtest: %v", err)
	if goroutineName() == c.testGoroutine {
		c.t.FailNow()
	}
}

// anyRunningNode returns one of a cluster's nodes, or nil if all are down.
func anyRunningNode(c *world.Cluster) *node.Node {
	for _, name := range c.Nodes() {
		if n, err := c.Node(name); err == nil {
			return n
		}
	}
	return nil
}

// goroutineName identifies the calling goroutine, as in "goroutine 7".
func goroutineName() string {
	var stack [64]byte
	return strings.Join(strings.Fields(string(stack[:runtime.Stack(stack[:], false)]))[:2], " ")
}
