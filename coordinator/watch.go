package coordinator

import (
	"context"
	"time"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/wire"
)

const (
	// answerTime is how long after its timeout a shard may respond before its node is probed.
	answerTime = 10 * time.Millisecond
	// minProbeTime is the time for the response to a probe on a fast network.
	minProbeTime = 40 * time.Millisecond
	// roundTripsPerMessage bounds the delivery of a message, which takes half a round trip on an
	// open connection. The rest allows for a dial and for jitter.
	roundTripsPerMessage = 2
)

// watch gives up on the node of a call that outlasts its timeout, so that a silent node does not
// keep the search's permit. A timeout limits only the work on a shard, and not its time in the
// queue: a node that still has shards of the search in its pool gets the same time again.
func (f *fan) watch(l *link, k *call) (stop func()) {
	if k.request.Timeout == 0 || k.alias() != "" { // OpenSearch never gives up on a remote node
		return func() {}
	}
	ctx, cancel := context.WithCancel(l.ctx)
	stopped := make(chan struct{})
	go func() {
		defer close(stopped)
		for f.awaitMessages(ctx, k.node, 1, k.request.Timeout+answerTime) { // the probe must not overtake k
			working := f.probeProgress(ctx, k)
			if ctx.Err() == nil && !working {
				l.giveUp()
			}
		}
	}()
	return func() {
		cancel()
		<-stopped
	}
}

// probeProgress reports whether the node of a call says in time that it has shards of the search
// in its pool. It always takes that time, since the response to k may be on its way.
func (f *fan) probeProgress(ctx context.Context, k *call) bool {
	window, closeWindow := context.WithCancel(ctx)
	closed := make(chan struct{})
	go func() {
		defer close(closed)
		defer closeWindow()
		f.awaitMessages(ctx, k.node, 2, minProbeTime)
	}()
	progress := call{node: k.node, request: wire.SearchRequest{Phase: wire.Progress, Search: k.request.Search, Task: k.request.Task}}
	f.ask(window, &progress)
	<-closed
	return progress.failure == nil && progress.answer.Working
}

// awaitMessages waits for least, or as long as n consecutive messages to or from a node can take
// if that is longer. The estimate may rise meanwhile. It returns false if ctx ends first.
func (f *fan) awaitMessages(ctx context.Context, node string, n int, least time.Duration) bool {
	began := time.Now()
	for left := least; left > 0; {
		select {
		case <-time.After(left):
		case <-ctx.Done():
			return false
		}
		left = time.Duration(n*roundTripsPerMessage)*f.c.roundTrip(node) - time.Since(began)
	}
	return true
}

func (c *Coordinator) roundTrip(node string) time.Duration {
	if node == c.config.Node || c.config.RoundTrip == nil {
		return 0
	}
	return c.config.RoundTrip(node)
}

func errSilent(node string) *cluster.Error {
	return cluster.Errorf(wire.TimedOut, "node [%s] did not respond in time", node)
}
