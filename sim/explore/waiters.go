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

// trackWaitersLocked keeps x.queued up to date.
func (x *execution) trackWaitersLocked(e *history.Event) {
	switch probe.Step(e.Kind) {
	case probe.Queued:
		if x.queued == nil {
			x.queued = map[string]int{}
		}
		x.queued[searchname.Request(e.Search)]++
		x.notify()
	case probe.Dequeued:
		if request := searchname.Request(e.Search); x.queued[request] > 1 {
			x.queued[request]--
		} else {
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

// releaseHoldForWaiters ends the first hold that blocks a search, provided that some search waits in a request queue.
// It reports whether it has done so.
func (x *execution) releaseHoldForWaiters() bool {
	x.mu.Lock()
	i := slices.IndexFunc(x.heldSearchIDs, func(id string) bool { return len(x.queued) > 0 && x.holds[id] != nil && x.holds[id].arrived })
	x.mu.Unlock()
	if i >= 0 {
		x.releaseHold(x.heldSearchIDs[i])
	}
	return i >= 0
}
