package survey

import (
	"context"
	"sync"
	"time"
)

const (
	// Between two readings of the per-index counters, the cluster rests for windowRestFactor times as
	// long as the first took, but for minWindow to maxWindow. A reading visits every shard.
	windowRestFactor     = 10
	minWindow, maxWindow = time.Second, 30 * time.Second
)

// windowPath selects the one counter that windows need.
const windowPath = "/_stats/search?expand_wildcards=open,hidden&filter_path=_shards.failed,indices.*.total.search.query_total"

// windowReader reads the per-index counters in a goroutine of its own. With many shards a reading takes
// long, and polls that waited for it would stall.
type windowReader struct {
	polled  chan struct{}
	cancel  context.CancelFunc
	running sync.WaitGroup
}

// startWindowReader adds windows to series until [windowReader.stop], before which nobody else may use
// series. Polling began at start.
func (w *watcher) startWindowReader(series *windowSeries, start time.Time) *windowReader {
	ctx, cancel := context.WithCancel(w.ctx)
	r := &windowReader{polled: make(chan struct{}), cancel: cancel}
	api := w.api.clone()
	r.running.Go(func() {
		for rest := minWindow; r.awaitTurn(ctx, rest); {
			began := time.Now()
			now, err := fetchIndexStats(ctx, api.getOnce, windowPath)
			took := time.Since(began)
			if err == nil { // Otherwise the window goes on until the next reading.
				series.addWindow(now, began.Sub(start)+took/2)
			}
			rest = min(max(minWindow, windowRestFactor*took), maxWindow)
		}
	})
	return r
}

// awaitTurn rests, and then waits for a poll, so that a window ends where the nodes' intervals do. It
// reports false if ctx has ended.
func (r *windowReader) awaitTurn(ctx context.Context, rest time.Duration) bool {
	select {
	case <-time.After(rest):
	case <-ctx.Done():
		return false
	}
	select {
	case <-r.polled:
		return true
	case <-ctx.Done():
		return false
	}
}

// notePoll starts a reading if one is due. It never waits.
func (r *windowReader) notePoll() {
	select {
	case r.polled <- struct{}{}:
	default:
	}
}

// stop abandons a reading in flight, and waits for the goroutine.
func (r *windowReader) stop() {
	r.cancel()
	r.running.Wait()
}
