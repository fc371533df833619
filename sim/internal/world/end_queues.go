package world

import (
	"errors"
	"slices"

	"github.com/wlmsim/wlmsim/sim/internal/player"
)

var _ player.QueueWatcher = (*world)(nil)

// WatchQueues implements [player.QueueWatcher].
func (w *world) WatchQueues() (advanced func() bool) {
	wasQueued, before := w.HasQueuedChanges(), w.sumOfAppliedVersions()
	return func() bool {
		queued, now := w.HasQueuedChanges(), w.sumOfAppliedVersions()
		// Count any change in the sum of the nodes' applied versions as progress, not only a rise. The sum falls
		// when a node goes down.
		moved := (wasQueued || queued) && now != before
		wasQueued, before = queued, now
		return moved
	}
}

// HasQueuedChanges implements [player.QueueWatcher].
func (w *world) HasQueuedChanges() bool {
	return slices.ContainsFunc(running(w.everyMember()), func(inc *incarnation) bool { return inc.node.Queued() > 0 })
}

func (w *world) sumOfAppliedVersions() (sum uint64) {
	for _, inc := range running(w.everyMember()) {
		sum += inc.node.Applied()
	}
	return sum
}

// awaitQueues waits until the nodes have processed their queued changes of the cluster state, whose
// clients may have disconnected. It gives up if the queues stop advancing. [world.settle] then
// reports them.
func (w *world) awaitQueues() {
	if !w.HasQueuedChanges() {
		return
	}
	checkEmpty := func() error {
		if w.HasQueuedChanges() {
			return errors.New("changes are queued")
		}
		return nil
	}
	advanced := w.WatchQueues()
	for {
		if w.pollUntilSettled(checkEmpty) == nil || !advanced() {
			return
		}
	}
}
