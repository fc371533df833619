package world

import (
	"errors"
	"slices"
)

// watchQueues returns a function that reports whether a leader has been working off its queue of
// changes since the previous call. No fixed bound suits a queue, which takes one publication per
// change, so the end of a run waits for as long as it advances.
func (w *world) watchQueues() (advanced func() bool) {
	wasQueued, before := w.hasQueuedChanges(), w.sumOfAppliedVersions()
	return func() bool {
		queued, now := w.hasQueuedChanges(), w.sumOfAppliedVersions()
		moved := (wasQueued || queued) && now > before
		wasQueued, before = queued, now
		return moved
	}
}

func (w *world) hasQueuedChanges() bool {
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
	if !w.hasQueuedChanges() {
		return
	}
	checkEmpty := func() error {
		if w.hasQueuedChanges() {
			return errors.New("changes are queued")
		}
		return nil
	}
	advanced := w.watchQueues()
	for {
		if w.pollUntilSettled(checkEmpty) == nil || !advanced() {
			return
		}
	}
}
