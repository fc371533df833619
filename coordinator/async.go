package coordinator

import (
	"context"
	"sync"

	"github.com/wlmsim/wlmsim/cluster/wire"
)

// asyncPeers is an optional interface that an implementation of [Peers] may also satisfy. It delivers
// responses to a callback, so that a request to another node needs no goroutine to wait for it.
type asyncPeers interface {
	// StartSearch sends a request to another node without waiting. It calls done exactly once, possibly
	// before it returns, with the results that [Peers.Search] would return. done does not block. Calling
	// cancel aborts the request, like cancelling the context of Peers.Search; once done was called, it
	// does nothing. StartSearch must not panic: it passes an error to done instead.
	StartSearch(node string, r *wire.SearchRequest, done func(*wire.SearchAnswer, error)) (cancel func())
}

// asyncPeersFor returns the coordinator's [Peers] as [asyncPeers], and whether call can be sent that
// way. It cannot if it needs a goroutine of its own: if it goes to this node or to a remote cluster, or
// if [dispatcher.watch] has to monitor it for a timeout.
func (d *dispatcher) asyncPeersFor(call *shardCall) (asyncPeers, bool) {
	peers, ok := d.coordinator.config.Peers.(asyncPeers)
	return peers, ok && call.node != d.coordinator.config.Node && call.alias() == "" && !d.mayGiveUp(call)
}

// asyncCalls cancels the requests that were started through [asyncPeers] when their common context ends. The
// search's goroutine cannot be relied on to do that, because a test may have paused it at a probe step.
type asyncCalls struct {
	// stop unregisters cancelAll from the context; see [context.AfterFunc]. It is nil until add is called.
	stop       func() bool
	cancelling sync.WaitGroup // cancelling lets close wait for a cancelAll that has already started.

	mu      sync.Mutex
	cancels []func()
}

// add registers the cancel function of a call that has started, so that it is called when ctx ends.
func (a *asyncCalls) add(ctx context.Context, cancel func()) {
	a.mu.Lock()
	a.cancels = append(a.cancels, cancel)
	a.mu.Unlock()
	if a.stop == nil {
		a.cancelling.Add(1)
		a.stop = context.AfterFunc(ctx, a.cancelAll)
	} else if ctx.Err() != nil {
		// ctx has already ended, so cancelAll may have run before this call was added. Cancel the call here.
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

// close unregisters cancelAll from the context, once all calls have ended. If cancelAll has already started,
// close waits for it, so that its goroutine outlives neither the search nor [Coordinator.Close].
func (a *asyncCalls) close() {
	if a.stop != nil && a.stop() {
		a.cancelling.Done()
	}
	a.cancelling.Wait()
}
