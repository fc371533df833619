package world

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/result"
)

// earlyEnd has the state with which [Options.Context] stops a run before its end.
//
// A stopped run does not wait for its requests and for the cluster to settle. That would take as long as
// its slowest search, and forever if a search hangs. Instead, a goroutine outside the simulation reads what
// the checks have found so far. That goroutine first halts the simulated clock if it can, so that all
// findings describe one instant.
type earlyEnd struct {
	author   atomic.Int32 // byRun or byStop, whichever writes the result; 0 until one has claimed it
	started  atomic.Bool  // true once the clusters and the player are set up, so that they can be read
	lastTick atomic.Int64 // scenario time of the latest progress report

	// The simulation sends on halted when it has noticed the stop, and then blocks on never. Both channels
	// are made outside the simulation, because a simulated goroutine that waits for such a channel keeps
	// the clock from advancing.
	halted, never chan struct{}
}

// The result is written by the run at its end, or by the goroutine that stops it, whichever comes first.
const (
	byRun int32 = iota + 1
	byStop
)

// claim makes author the writer of the result, unless the other one has claimed it first. It reports
// whether author is the writer.
func (e *earlyEnd) claim(author int32) bool {
	e.author.CompareAndSwap(0, author)
	return e.author.Load() == author
}

// requested reports whether the run is being stopped.
func (e *earlyEnd) requested() bool { return e.author.Load() == byStop }

// errStopped ends a run whose result is written by [world.stopWith].
var errStopped = errors.New("the run was stopped")

// haltWait is how long, in real time, a stop waits for the simulation to halt. A simulation only notices
// the stop at its next progress report.
const haltWait = 500 * time.Millisecond

// notReached is the message of a check that a stopped run has not decided.
const notReached = "the run was stopped before its end"

// executeUntilStopped executes the run, and returns its result, which is r unless the run was stopped.
func (w *world) executeUntilStopped(r *result.Result) (*result.Result, error) {
	if w.options.Context == nil {
		return r, w.mode.execute(w, r)
	}

	w.early.halted, w.early.never = make(chan struct{}, 1), make(chan struct{})
	var abandon context.CancelFunc
	if w.mode.realTime {
		w.mode.caller, abandon = context.WithCancel(w.mode.caller)
	} else {
		var abandoned context.Context
		abandoned, abandon = context.WithCancel(context.Background())
		w.abandoned = abandoned.Done()
	}
	defer abandon()

	partial := *r
	ended := make(chan struct{})
	var stopper sync.WaitGroup
	stopper.Go(func() {
		select {
		case <-ended:
		case <-w.options.Context.Done():
			if w.early.claim(byStop) {
				w.stopWith(&partial)
				abandon()
			}
		}
	})

	err := w.mode.execute(w, r)
	close(ended)
	stopper.Wait()
	if w.early.requested() {
		return &partial, nil
	}
	return r, err
}

// haltIfStopped blocks forever if the simulation is being stopped, which halts its clock; see [earlyEnd].
func (w *world) haltIfStopped() {
	if w.mode.realTime || !w.early.requested() {
		return
	}
	select {
	case w.early.halted <- struct{}{}:
	default:
	}
	<-w.early.never
}

// stopWith puts what the run has found so far into r.
func (w *world) stopWith(r *result.Result) {
	r.Incomplete, r.Verdict = true, check.Inconclusive
	if !w.early.started.Load() {
		return
	}
	now := w.haltClock()
	w.endHistory(r)
	checks := w.local.checks.SoFar(notReached)
	for _, remote := range w.remotes {
		for i, c := range remote.checks.SoFar(notReached) {
			if check.Worse(c.Verdict, checks[i].Verdict) {
				checks[i] = remote.attributed(c)
			}
		}
	}
	w.useFileNamesAndTimes(checks)
	checks = append(checks, w.checkBreaks(checks)...)
	checks = append(checks, w.reporter.ReportSoFar(r, now, notReached)...)
	r.Warn(w.ledger.Warnings()...)
	r.Add(result.Of(checks)...)
	w.reportRowsAndLimits(r)
	if !w.mode.realTime {
		r.SimulatedSeconds = now.Seconds()
	}
}

// haltClock waits briefly for a simulation to halt, and returns the scenario time that the run has reached.
func (w *world) haltClock() time.Duration {
	if w.mode.realTime {
		return w.player.Now()
	}
	select {
	case <-w.early.halted:
	case <-time.After(haltWait):
	}
	// The simulated clock cannot be read from outside the simulation. So use the time of the last event or of the
	// last progress report, whichever is later.
	lastEvent, _ := w.fileClock.Convert(w.record.end())
	return max(lastEvent, time.Duration(w.early.lastTick.Load()))
}
