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
		moved := (wasQueued || queued) && now != before // The sum can fall, since a node that is down is left out.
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

// awaitQueues waits for the queued changes whose clients have left. It gives up on a queue that has
// stopped advancing, which [world.settle] then reports.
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
