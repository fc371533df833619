package importer

import (
	"context"
	"sync"
	"time"
)

const (
	// Reading the per-index counters is expensive, because it visits every shard. So the wait after each
	// reading is windowRestFactor times as long as the reading took, but at least minWindow and at most
	// maxWindow.
	windowRestFactor     = 10
	minWindow, maxWindow = time.Second, 30 * time.Second
)

// windowPath requests the number of shard queries of each index, and filters out the other statistics to
// keep the response small.
const windowPath = "/_stats/search?expand_wildcards=open,hidden" +
	"&filter_path=_shards.failed,indices.*.total.search.query_total"

// windowReader periodically reads the per-index search counters while the running searches are being
// polled. It has its own goroutine, because a reading is slow on a cluster with many shards and must not
// delay the polls.
type windowReader struct {
	polled  chan struct{}
	cancel  context.CancelFunc
	running sync.WaitGroup
}

// startWindowReader starts a goroutine that reads the per-index counters periodically and records their
// growth in series. The caller must not use series until [windowReader.stop] has returned. Times are
// recorded relative to start.
func (w *watcher) startWindowReader(series *windowSeries, start time.Time) *windowReader {
	ctx, cancel := context.WithCancel(w.ctx)
	r := &windowReader{polled: make(chan struct{}), cancel: cancel}
	api := w.api.clone()
	r.running.Go(func() {
		for rest := minWindow; r.awaitTurn(ctx, rest); {
			began := time.Now()
			now, err := fetchIndexStats(ctx, api.getOnce, windowPath)
			took := time.Since(began)
			// A failed reading is skipped. The counters are cumulative, so the next reading covers this
			// period too.
			if err == nil {
				series.addWindow(now, began.Sub(start)+took/2)
			}
			rest = min(max(minWindow, windowRestFactor*took), maxWindow)
		}
	})
	return r
}

// awaitTurn waits until the per-index counters should be read again: first for the duration rest, and then
// until the next poll ends. Reading right after a poll makes the per-index and per-node counts cover the
// same periods. It returns false if ctx ends first.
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

// notePoll tells the reader's goroutine that a poll has just ended, so that it reads the per-index
// counters now if a reading is due. It never blocks.
func (r *windowReader) notePoll() {
	select {
	case r.polled <- struct{}{}:
	default:
	}
}

// stop cancels any request in flight, and waits for the reader's goroutine to end.
func (r *windowReader) stop() {
	r.cancel()
	r.running.Wait()
}
