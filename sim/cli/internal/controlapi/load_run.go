package controlapi

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"sync/atomic"
	"time"

	"github.com/wlmsim/wlmsim/internal/periodic"
	"github.com/wlmsim/wlmsim/internal/throttleby"
	"github.com/wlmsim/wlmsim/sim/internal/live"
	"github.com/wlmsim/wlmsim/sim/internal/live/control"
	"github.com/wlmsim/wlmsim/sim/internal/player/load"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

const (
	// maxLateness is how far a load may fall behind, as after a pause of the process. Beyond that, it skips the
	// overdue searches instead of sending them all at once.
	maxLateness = time.Second
	// lastCall is how long after the end of a load an overdue search may still be sent. Without this allowance, a
	// search that is due in the load's last instant would race with the load's end.
	lastCall = 250 * time.Millisecond
	// grace is how long a load that has ended waits for its last searches, beyond their service time.
	grace = 5 * time.Second
	// refreshInterval is how often a load reads the cluster's status. It is below a second, so that the first line
	// of counts can already carry a warning.
	refreshInterval = 500 * time.Millisecond
)

// loadRun is a load that a client has started.
type loadRun struct {
	spec    scenario.Load
	began   time.Time
	runner  load.Runner
	urls    map[string]string // by node name
	send    func(ctx context.Context, nodeURL string, m load.Message) load.Reply
	watch   *loadWatch
	failure atomic.Pointer[string] // describes the first error
	// abandoned counts the searches that were canceled with errLoadIsOver.
	abandoned atomic.Int64
}

// errLoadIsOver is the cause with which a load cancels the searches that outlast [loadRun.finalWait].
var errLoadIsOver = errors.New("the load is over")

// sendLoad sends a load until its time is over or the caller disconnects. It passes each [LoadLine] to progress.
func (s *server) sendLoad(r *http.Request, l Load, progress func(any)) (any, error) {
	run, err := s.newLoadRun(r, l)
	if err != nil {
		return nil, err
	}
	description, reportedUntil := l.describe(run.spec.Via.Nodes), time.Now().UnixMilli()
	name, end, err := s.Controller.AddLoad(description, &run.runner.Tally)
	if err != nil {
		return nil, err
	}
	run.spec.Name, run.began = name, time.Now()
	started, soFar := control.LoadStarted(name, description), run.result()

	// Send the searches from a goroutine that never writes to the caller, so that the load ends on time even if the
	// caller stops reading.
	done, finish := make(chan struct{}), s.loads.add(run, r.Context().Done())
	go func() {
		defer close(done)
		defer end()
		defer finish()
		refresh := func() { run.watch.refresh(r.Context(), s.Controller) }
		stopRefreshing := periodic.Every(refreshInterval, refresh)
		run.sendAll(r.Context())
		stopRefreshing()
		refresh()
	}()

	ticks := time.NewTicker(time.Second)
	defer ticks.Stop()
	earlierFaults := s.Controller.History().FaultsAt(reportedUntil)
	progress(LoadLine{LoadResult: soFar, Events: append([]string{started}, earlierFaults...), Concluded: run.conclude(soFar, false)})
	for ended := false; !ended; {
		var line LoadLine
		select {
		case <-ticks.C:
			line.ElapsedMs = time.Since(run.began).Milliseconds()
		case <-done:
			ended = true
		}

		history := s.Controller.History()
		line.LoadResult = run.result()
		line.Second = new(control.Between(soFar.Totals, line.Totals))
		line.Events = slices.DeleteFunc(history.EventsSince(reportedUntil), func(e string) bool { return e == started })
		line.Concluded = run.conclude(line.LoadResult, ended)
		progress(line)
		soFar, reportedUntil = line.LoadResult, history.Now
	}
	return LoadLine{LoadResult: soFar, Concluded: run.conclude(soFar, true)}, nil
}

// newLoadRun validates a load against the cluster's status, and prepares it. The caller must still set its name and
// its start time.
func (s *server) newLoadRun(r *http.Request, l Load) (*loadRun, error) {
	spec, err := l.Parse(func(field string) string { return field })
	if err != nil {
		return nil, err
	}
	status := s.Controller.Status(r.Context())
	spec.Index = s.Index
	spec.Via.Nodes, err = l.nodes(status)
	if err != nil {
		return nil, err
	}
	if _, err := status.Group(l.Group); err != nil && l.Group != "" {
		return nil, err
	}

	run := &loadRun{
		spec: spec,
		runner: load.Runner{
			RealTime: true, Slots: s.Controller.SharedSlots(live.MaxInFlight), MaxLateness: maxLateness,
			Tally: load.Tally{CountOnly: true},
		},
		urls:  map[string]string{},
		send:  senderAs(r, s.Loads),
		watch: newLoadWatch(l, s.Switches, status),
	}
	for _, n := range status.Nodes {
		run.urls[n.Name] = n.URL
	}
	return run, nil
}

// plan returns the load's sequence of searches and their times. It is the same at each call: the sequence that this
// load would have in a scenario with the seed 0.
func (l *loadRun) plan() *load.Plan {
	f := (&scenario.File{Load: []scenario.Load{l.spec}}).Filled()
	return load.NewPlan(f, &f.Load[0], 0)
}

// sendAll sends searches until the load's time is over or ctx ends, and then waits for the last ones.
func (l *loadRun) sendAll(ctx context.Context) {
	// Do not cancel the searches in flight when ctx ends, because the nodes would count cancelled searches as
	// errors.
	waiting, giveUp := context.WithCancelCause(context.WithoutCancel(ctx))
	defer giveUp(nil)
	l.runner.NewSender = func(throttleby.Principal) load.Sender { return load.Sender{Context: waiting, Attempt: l.attempt} }

	end := l.began.Add(time.Duration(l.spec.For))
	sending, stop := context.WithDeadline(ctx, end.Add(lastCall))
	defer stop()
	l.runner.Run(sending, l.plan(), l.began)
	select {
	case <-time.After(time.Until(end)):
	case <-ctx.Done():
	}

	timer := time.AfterFunc(l.finalWait(), func() { giveUp(errLoadIsOver) })
	defer timer.Stop()
	l.runner.Wait()

	// Count every planned search that was not sent as skipped. The runner's own count misses the searches that were
	// still waiting for a slot at the end, because too many requests were in flight.
	if ctx.Err() == nil {
		l.runner.Skipped.Store(countSearches(l.plan()) - uint64(l.runner.Tally.Counts().Sent))
	}
}

// finalWait returns how long the load waits for its last searches after its end, before it cancels them. It
// deliberately ignores cancel_after, which may be long. Otherwise, if a node is paused, an interrupted load would
// keep its searches in flight until cancel_after. Meanwhile those searches would count against the limit on
// requests in flight that all loads share.
func (l *loadRun) finalWait() time.Duration {
	if l.spec.Takes == nil {
		return grace
	}
	return grace + time.Duration(l.spec.Takes.Fixed)
}

func countSearches(plan *load.Plan) (count uint64) {
	for _, more := plan.Next(); more; _, more = plan.Next() {
		count++
	}
	return count
}

// attempt sends one search. Unlike a burst's search, it has no ID with [control.BurstPrefix], because that would
// overwrite the group's [control.Group.LastBurst].
func (l *loadRun) attempt(ctx context.Context, search *load.Request) load.Response {
	group := l.watch.group.Load()
	m := search.Encode(group.id)
	m.Roles = l.watch.who.Roles
	reply := l.send(ctx, l.urls[search.Node()], m)

	if reply.Status == 0 && errors.Is(context.Cause(ctx), errLoadIsOver) {
		l.abandoned.Add(1)
	}

	response := reply.Response()
	group.observe(reply, response)
	if response.Outcome().IsError() && ctx.Err() == nil && l.failure.Load() == nil {
		err := reply.Err
		if err == nil {
			err = errorOfReply(reply)
		}
		l.failure.CompareAndSwap(nil, new(search.Node()+": "+err.Error()))
	}
	return response
}

// result returns the result so far.
func (l *loadRun) result() LoadResult {
	r := LoadResult{Totals: control.TotalsOf(l.spec.Name, &l.runner.Tally), Skipped: l.runner.Skipped.Load()}
	l.watch.addWarningsTo(&r)
	if failure := l.failure.Load(); failure != nil {
		r.Failure = *failure
	}
	return r
}
