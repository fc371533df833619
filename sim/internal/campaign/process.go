package campaign

import (
	"context"
	"fmt"
	"time"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/internal/report/progresstext"
	"github.com/wlmsim/wlmsim/sim/result"
)

// process runs a batch in a worker process, and returns how that process ended. It calls take with each result as
// it arrives, and kills the worker if take returns false. When [Config.Limit] expires or ctx ends, the worker is
// asked for what it has found so far. After a timeout, a worker that does not respond is made to print its
// goroutines.
func (c *campaign) process(
	ctx context.Context, b batch, out, journal string, take func(*result.Result) (more bool),
) *ending {
	end := &ending{}
	worker := c.workerCommand(b, out, journal)
	worker.Stderr = &end.noise
	lines, err := startWorker(worker, b.Path)
	if err != nil {
		end.how = err
		return end
	}

	stop := &stopper{process: worker.Process, deadline: time.NewTimer(c.Limit)}
	defer stop.deadline.Stop()
	s := &supervisor{campaign: c, batch: b, take: take, stop: stop, tracker: progresstext.NewTracker(time.Now()), end: end}
	s.follow(ctx, lines)

	end.how = worker.Wait()
	return end
}

// supervisor follows one worker: it hands over what the worker writes, and decides when to stop it.
type supervisor struct {
	campaign *campaign
	batch    batch
	take     func(*result.Result) (more bool)
	stop     *stopper
	tracker  *progresstext.Tracker // the progress of the current run
	end      *ending
}

// follow returns when the worker's output has ended.
func (s *supervisor) follow(ctx context.Context, lines <-chan *outputLine) {
	interrupted := ctx.Done()
	for {
		select {
		case line, more := <-lines:
			switch {
			case !more:
				return
			case line.Text != "":
				s.handleProgress(line.Update)
			case !s.end.dismissed:
				s.handleResult(&line.Result)
			}
		case <-interrupted:
			interrupted = nil
			s.stop.interrupt()
		case <-s.stop.deadline.C:
			s.handleDeadline(ctx)
		}
	}
}

func (s *supervisor) handleProgress(update progresstext.Update) {
	// Kill an exploration whose result would be dropped, because an earlier task has ended the campaign. It could
	// otherwise keep the user waiting for minutes.
	if s.batch.explores() && !s.campaign.isWanted(s.batch) {
		s.end.partial, s.end.dismissed = nil, true
		s.stop.dismiss()
		s.campaign.finished <- finished{place: s.batch.place} // This lets other tasks show their progress again.
		return
	}
	if update.Failure != nil {
		s.end.partial = update.Failure
	}

	advanced := update.Report != nil && s.tracker.Add(*update.Report, time.Now())
	// Extend the limit only until the run's steps and loads have ended, after which PlannedEnd is 0. The clock of a
	// run that never settles advances too, so such a run would otherwise never time out.
	if advanced && update.Report.PlannedEnd > 0 && s.campaign.ExtendLimit {
		s.stop.allow(s.campaign.Limit)
	}
	s.campaign.finished <- s.batch.progressed(update)
}

func (s *supervisor) handleResult(r *result.Result) {
	if r.Incomplete && !s.batch.explores() {
		s.end.partial = r
		s.end.timeout.catchUp(r.SimulatedSeconds)
		return
	}
	// Drop the partial result from the progress updates, because r has everything that they have reported.
	s.end.partial = nil

	timedOut := s.end.timeout != nil
	if timedOut && s.batch.explores() {
		// Mark the result as incomplete even if the worker finished just before the signal reached it. The result
		// gets an inconclusive check for the timeout. If it counted as finished, "wlmsim merge" would report a
		// conflict with a later retry that passes.
		r.Incomplete = true
		r.Add(result.Check{
			Name:    ProcessCheck,
			Verdict: check.Inconclusive,
			Message: fmt.Sprintf("timeout after %v: the results may be incomplete", s.campaign.Limit),
		})
	}

	// Hand over the result, and kill the worker if no more results are wanted. Also kill it if the run has finished
	// just after its timeout: the worker is then already stopping, and starts no further run.
	if more := s.take(r); !more || timedOut {
		s.end.dismissed = true
		s.stop.dismiss()
		return
	}
	s.tracker = progresstext.NewTracker(time.Now())
	s.stop.allow(s.campaign.Limit)
}

func (s *supervisor) handleDeadline(ctx context.Context) {
	switch {
	case s.stop.isStopping():
		s.stop.escalate()
	case ctx.Err() != nil:
		// The campaign was interrupted at about the moment of the deadline. Treat that as an interrupt, not as a
		// timeout.
		s.stop.interrupt()
	default:
		s.end.timeout = s.campaign.timeoutOf(s.tracker, time.Now())
		clockStarted := s.end.timeout.reached.At != 0
		s.stop.timeOut(s.batch.explores() || clockStarted)
	}
}
