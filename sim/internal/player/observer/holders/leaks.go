package holders

import "github.com/wlmsim/wlmsim/cluster/probe"

// leaks finds the node_limit buckets in which a throttle still counts the permits of searches that have ended.
//
// Too few holders at a 429 do not prove a leak, because a holder may have ended since the throttle decided, or may
// not have reported its permit yet. So a denial proves one only if the bucket would have had room even if each search
// that was requesting any permit meanwhile had got one of this bucket. The invariant rejection_justified reasons alike.
type leaks struct {
	found   map[bucketID]bool
	pending map[searchID]localRequest
	begun   int // number of requests so far
}

// localRequest is a request for a node_limit permit whose outcome has not been reported yet.
type localRequest struct {
	bucket bucketID
	// fullAt is the value of [leaks.begun] from which on enough requests have begun to fill the bucket.
	fullAt int
}

// sawStep must be called with each step that begins a request for a node_limit permit, or can show that it was
// denied. all has the permits that searches hold. A granted request gets no such second step, because
// [Tracker.acquire] removes it from l.pending. A search in a request queue stays pending, since it gets its permit
// before it can report that.
func (l *leaks) sawStep(e *probe.Event, all buckets) {
	search := searchID{e.Node, e.Search}
	if e.Step == probe.AcquireBegin {
		l.begun++
		id := bucketID{e.Node, e.Bucket, false}
		free := e.Limit - all.held(id) - len(l.pending)
		l.pending[search] = localRequest{id, l.begun + free}
		return
	}
	if r, requested := l.pending[search]; requested && e.Step != probe.Dequeued && l.begun < r.fullAt {
		l.found[r.bucket] = true
	}
	if getsPermit := e.Values.Granted && !e.Values.Cancelled; e.Step != probe.Queued && !getsPermit {
		delete(l.pending, search)
	}
}
