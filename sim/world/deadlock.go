package world

import (
	"errors"

	"github.com/wlmsim/wlmsim/sim/bubble"
	"github.com/wlmsim/wlmsim/sim/exact"
	"github.com/wlmsim/wlmsim/sim/internal/deadlock"
	"github.com/wlmsim/wlmsim/sim/result"
)

// executeUnwatched executes the run in a bubble, without looking for deadlocks.
func (w *world) executeUnwatched(r *result.Result) error {
	exact.Begin(w.seed.Named("jitter").Seed(), exact.Options{})
	defer exact.End()
	var failed error
	err := bubble.Run(func() { failed = w.execute(r) })
	return errors.Join(failed, err)
}

// executeWatched executes the run in a bubble, and reports a deadlock as a failed check.
func (w *world) executeWatched(r *result.Result) error {
	exact.Begin(w.seed.Named("jitter").Seed(), exact.Options{})
	defer exact.End()
	var failed error
	err := deadlock.Run(func(watch *deadlock.Watch) {
		w.watch = watch
		failed = w.execute(r)
	})
	blocked, deadlocked := errors.AsType[*deadlock.Error](err)
	if failed != nil || !deadlocked {
		return errors.Join(failed, err)
	}
	w.endHistory(r)
	r.Add(result.Check{Result: blocked.Check()})
	return nil
}
