package explore

import (
	"slices"

	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/internal/searchname"
)

// A search that waits in a request queue behind a search marked "hold: true" can go on only when that hold ends. So it
// counts as blocked too. When nothing else is left to run, the explorer ends one hold, and then schedules the
// hand-over of the permit like any other steps.

// localBucket is a bucket of node_limit on one node.
type localBucket struct {
	node string
	hash uint64
}

// trackWaitersLocked keeps x.queued and the buckets of x.holds up to date.
func (x *execution) trackWaitersLocked(e *history.Event) {
	bucket := localBucket{e.Node, e.Bucket}
	switch probe.Step(e.Kind) {
	case probe.Acquired:
		if h := x.holds[searchname.Request(e.Search)]; h != nil {
			h.buckets = append(h.buckets, bucket)
		}
	case probe.Queued:
		if x.queued == nil {
			x.queued = map[string][]localBucket{}
		}
		request := searchname.Request(e.Search)
		x.queued[request] = append(x.queued[request], bucket)
		x.notify()
	case probe.Dequeued:
		request := searchname.Request(e.Search)
		if i := slices.Index(x.queued[request], bucket); i >= 0 {
			x.queued[request] = slices.Delete(x.queued[request], i, i+1)
		}
		if len(x.queued[request]) == 0 {
			delete(x.queued, request)
		}
	case history.RequestAnswered:
		delete(x.queued, e.Search)
	}
}

// blockedClientsLocked counts the running clients that only the end of a hold is sure to unblock.
func (x *execution) blockedClientsLocked() int {
	if x.heldClients == 0 {
		return 0
	}
	return x.heldClients + len(x.queued)
}

// releaseHoldForWaiters ends the first hold behind which a search waits in a request queue. It reports whether there
// was one.
func (x *execution) releaseHoldForWaiters() bool {
	x.mu.Lock()
	i := slices.IndexFunc(x.heldSearchIDs, x.blocksWaiterLocked)
	x.mu.Unlock()
	if i >= 0 {
		x.releaseHold(x.heldSearchIDs[i])
	}
	return i >= 0
}

// blocksWaiterLocked reports whether a search has blocked at its hold with a permit of a bucket that has waiters.
func (x *execution) blocksWaiterLocked(id string) bool {
	h := x.holds[id]
	if h == nil || !h.arrived {
		return false
	}
	for _, awaited := range x.queued {
		if slices.ContainsFunc(awaited, func(b localBucket) bool { return slices.Contains(h.buckets, b) }) {
			return true
		}
	}
	return false
}
