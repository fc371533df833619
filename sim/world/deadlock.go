package world

import (
	"errors"

	"github.com/wlmsim/wlmsim/sim/bubble"
	"github.com/wlmsim/wlmsim/sim/internal/deadlock"
	"github.com/wlmsim/wlmsim/sim/result"
)

// simulate executes the run in a bubble. A deadlock is a failed check, unless there is a body,
// which may wait for a mutex that is held outside the bubble. With a plugin, a deadlock is likelier.
func (w *world) simulate(r *result.Result) error {
	var failed error
	if w.body != nil && w.options.Plugin == nil {
		err := bubble.Run(func() { failed = w.execute(r) })
		return errors.Join(failed, err)
	}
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
