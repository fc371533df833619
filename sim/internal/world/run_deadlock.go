package world

import (
	"errors"

	"github.com/wlmsim/wlmsim/internal/goruntime/bubble"
	"github.com/wlmsim/wlmsim/internal/goruntime/exact"
	"github.com/wlmsim/wlmsim/sim/internal/player"
	"github.com/wlmsim/wlmsim/sim/internal/world/deadlock"
	"github.com/wlmsim/wlmsim/sim/result"
)

// executeUnwatched executes the run on a simulated clock, without looking for deadlocks.
func (w *world) executeUnwatched(r *result.Result) error {
	exact.Begin(w.seed.Named("jitter").Seed())
	defer exact.End()
	var runErr error
	err := bubble.Run(func() { runErr = w.execute(r) })
	left, ok := errors.AsType[*bubble.Error](err)
	if ok && left.Kind == bubble.Leaked && errors.Is(runErr, player.ErrTooLong) {
		// The goroutine that is left is the test function, which has exceeded its time limit.
		// Report it as stuck instead of leaked.
		left.Kind = bubble.Deadlocked
	}
	return errors.Join(runErr, err)
}

// executeWatched executes the run on a simulated clock. If its goroutines deadlock, it adds a
// failed check to the result instead of returning an error.
func (w *world) executeWatched(r *result.Result) error {
	exact.Begin(w.seed.Named("jitter").Seed())
	defer exact.End()
	var runErr error
	err := deadlock.RunUntil(w.abandoned, func(watch *deadlock.Watch) {
		w.watch = watch
		runErr = w.execute(r)
	})
	if !w.early.claim(byRun) {
		return errStopped
	}
	blocked, deadlocked := errors.AsType[*deadlock.Error](err)
	if runErr != nil || !deadlocked {
		return errors.Join(runErr, err)
	}
	w.endHistory(r)
	pending := w.record.pendingRequests()
	if len(pending) > 0 {
		blocked.Cause += "; requests without a response: " + w.listRequests(pending)
	} else if blocked.Leak {
		blocked.Cause = "the nodes have stopped, but these goroutines have not ended"
		if w.options.Plugin != nil {
			blocked.Cause += "; any goroutine that a plugin starts must end with the plugin's context, " +
				"and any that the test starts must end with the function passed to Run"
		}
	}
	failure := blocked.Check()
	failure.At = w.firstSent(pending)
	r.Add(result.Check{Result: failure, Goroutines: blocked.Goroutines})
	return nil
}
