package simtest

import (
	"fmt"
	"os"
	"runtime"
	"strings"
	"sync/atomic"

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
	caller := goroutineName()
	counter, _ := c.lateCalls.LoadOrStore(caller, new(atomic.Int64))
	calls := counter.(*atomic.Int64).Add(1)
	if caller == c.testGoroutine || calls == 1 {
		c.reportLateCall(err)
	}
	if caller == c.testGoroutine || calls > maxLateCalls {
		c.t.FailNow()
	}
}

// maxLateCalls is how many failed calls of another goroutine return. One that makes more is taken to poll for
// a value that will never come, and is ended all the same.
const maxLateCalls = 100

// reportLateCall fails the test of [Run]. If that has completed, Errorf fails its parents, and then panics.
// A top-level test has no parent that would print the message.
func (c *Cluster) reportLateCall(err error) {
	c.t.Helper()
	defer func() {
		p := recover()
		if p == nil {
			return
		}
		if !strings.HasPrefix(fmt.Sprint(p), "Fail in goroutine after") {
			panic(p)
		}
		fmt.Fprintf(os.Stderr, "simtest: another test has used the cluster of %s: %v\n", c.t.Name(), err)
	}()
	c.t.Errorf("simtest: %v", err)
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
