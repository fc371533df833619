package simtest

import (
	"fmt"
	"os"
	"runtime"
	"strings"
	"sync/atomic"

	"github.com/wlmsim/wlmsim/sim/internal/player"
	"github.com/wlmsim/wlmsim/sim/internal/world"
	"github.com/wlmsim/wlmsim/sim/node"
)

// stopped reports whether [Run] has stopped the cluster.
func (c *Cluster) stopped() bool { return c.engine.Player().Stopped() }

// rejectAfterRun fails the test if [Run] has already stopped the cluster, and reports whether it has. call is the
// name of the calling method, for the message. If the result is true, that method must return at once.
func (c *Cluster) rejectAfterRun(call string) bool {
	if !c.stopped() {
		return false
	}
	c.t.Helper()
	c.failAfterRun(fmt.Errorf("%s: %w", call, player.ErrStopped))
	return true
}

// failAfterRun reports that a method of the cluster was called after [Run] had stopped the cluster. It fails the
// test that called Run. If the method was called on that test's own goroutine, it also ends the test.
//
// The method can also be called by another test, such as a parallel subtest that reads the counters. Calling
// FailNow there would make package testing end the process, so failAfterRun returns instead, up to maxLateCalls
// times. The method must then return a value that its caller can use without a panic.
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

// maxLateCalls is how often [Cluster.failAfterRun] returns to a goroutine other than the test's own. A goroutine
// that makes more calls is probably polling for a value that will never come, so it is ended with FailNow after
// all.
const maxLateCalls = 100

// reportLateCall fails the test that called [Run]. If that test has already completed, its Errorf fails the parent
// tests and then panics. reportLateCall recovers from that panic. It then prints the message to standard error,
// because a top-level test has no parent that would print it.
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
