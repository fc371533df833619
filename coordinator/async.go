package coordinator

import (
	"context"
	"sync"

	"github.com/wlmsim/wlmsim/cluster/wire"
)

// asyncPeers is an optional method of [Peers], which saves a goroutine for each request to
// another node.
type asyncPeers interface {
	// StartSearch sends a request to another node without waiting. It calls done exactly once,
	// possibly before it returns, with the results that [Peers.Search] would return. done does
	// not block. cancel has the effect of an ended context, unless done was called already.
	// StartSearch must not panic: it passes an error to done instead.
	StartSearch(node string, r *wire.SearchRequest, done func(*wire.SearchAnswer, error)) (cancel func())
}

// asyncPeersFor returns the peers unless a call needs a goroutine: to wait for this node's pool,
// for a remote cluster, or for its watch.
func (d *dispatcher) asyncPeersFor(call *shardCall) (asyncPeers, bool) {
	peers, ok := d.coordinator.config.Peers.(asyncPeers)
	return peers, ok && call.node != d.coordinator.config.Node && call.alias() == "" && !d.mayGiveUp(call)
}

// asyncCalls cancels the calls of [asyncPeers] when their common context ends. The search's
// goroutine cannot, because it may be held at a step.
type asyncCalls struct {
	stop       func() bool    // stop detaches cancelAll from the context. It is nil before the first call.
	cancelling sync.WaitGroup // This waits until cancelAll has returned, or can no longer start.

	mu      sync.Mutex
	cancels []func()
}

// add registers the cancel function of a call that has started.
func (a *asyncCalls) add(ctx context.Context, cancel func()) {
	a.mu.Lock()
	a.cancels = append(a.cancels, cancel)
	a.mu.Unlock()
	if a.stop == nil {
		a.cancelling.Add(1)
		a.stop = context.AfterFunc(ctx, a.cancelAll)
	} else if ctx.Err() != nil { // cancelAll may have run already
		cancel()
	}
}

func (a *asyncCalls) cancelAll() {
	defer a.cancelling.Done()
	a.mu.Lock()
	cancels := a.cancels
	a.mu.Unlock()
	for _, cancel := range cancels {
		cancel()
	}
}

// close detaches the calls, which have all ended, from their context. It waits for cancelAll, which
// would otherwise outlive the search and [Coordinator.Close].
func (a *asyncCalls) close() {
	if a.stop != nil && a.stop() {
		a.cancelling.Done()
	}
	a.cancelling.Wait()
}
