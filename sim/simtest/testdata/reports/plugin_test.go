package reports

import (
	"context"
	"sync"
	"testing"
	"time"

	"github.com/wlmsim/wlmsim/applier"
	"github.com/wlmsim/wlmsim/sim/interleave"
	"github.com/wlmsim/wlmsim/sim/simtest"
	"github.com/wlmsim/wlmsim/wlm"
)

// Every test fails on purpose.

var search = simtest.Search{Group: "g", Takes: time.Second}

func withLimiter(newLimiter func(context.Context) wlm.Limiter) simtest.Options {
	return simtest.Options{
		Scenario: "groups: {g: {node_limit: 1}}",
		Plugin:   func(ctx context.Context, _ string) simtest.Plugin { return simtest.Plugin{Limiter: newLimiter(ctx)} },
	}
}

func explore(t *testing.T, o simtest.Options, clients func(*simtest.SingleNode)) {
	interleave.Test(t, interleave.Options{MaxSteps: 4000}, func(t testing.TB) { clients(simtest.Node(t, o)) })
}

func searches(n int) func(*simtest.SingleNode) {
	return func(node *simtest.SingleNode) {
		var clients sync.WaitGroup
		for range n {
			clients.Go(func() { node.Search(search).Wait() })
		}
		clients.Wait()
	}
}

func TestPolling(t *testing.T)  { testCancelledWaiter(t, true) }
func TestBlocking(t *testing.T) { testCancelledWaiter(t, false) }

func testCancelledWaiter(t *testing.T, polls bool) {
	o := withLimiter(func(context.Context) wlm.Limiter { return &forgetful{polls, make(chan struct{}, 1)} })
	explore(t, o, func(node *simtest.SingleNode) {
		node.Search(search).AwaitRunning()
		impatient := node.Search(search)
		time.Sleep(100 * time.Millisecond)
		impatient.Cancel()
		time.Sleep(2 * time.Second)
		node.Search(search)
	})
}

func TestOwnGoroutine(t *testing.T) {
	explore(t, withLimiter(func(ctx context.Context) wlm.Limiter {
		l := &delegating{make(chan int), make(chan bool), make(chan struct{})}
		go l.serve(ctx)
		return l
	}), searches(8))
}

func TestRace(t *testing.T) {
	explore(t, withLimiter(func(context.Context) wlm.Limiter { return &racy{} }), searches(3))
}

var panics = withLimiter(func(context.Context) wlm.Limiter { return &uninitialized{} })

func TestPanicInNode(t *testing.T) { explore(t, panics, searches(1)) }

func TestPanicInRun(t *testing.T) {
	simtest.Run(t, panics, func(c *simtest.Cluster) { c.Search(search).Wait() })
}

func TestPanicInListener(t *testing.T) {
	o := simtest.Options{Plugin: func(context.Context, string) simtest.Plugin {
		return simtest.Plugin{Listeners: []applier.Listener{{Name: "mine", Change: readsNoState}}}
	}}
	explore(t, o, func(node *simtest.SingleNode) { node.Ask("put_group: late") })
}
