package load

import (
	"context"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"github.com/wlmsim/wlmsim/internal/minheap"
	"github.com/wlmsim/wlmsim/internal/throttleby"
	"github.com/wlmsim/wlmsim/sim/internal/outcome"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// Sender sends the searches of one principal.
type Sender struct {
	Context context.Context // the parent of each attempt's context
	Attempt func(context.Context, *Request) Response
}

// Runner sends the searches of a load at their times.
type Runner struct {
	NewSender func(throttleby.Principal) Sender // called for each new principal, whose Sender is then cached
	// RealTime is set if the nodes run on real sockets. The file's latency is then not added, and cancellation
	// interrupts every wait, not only those over [maxPlainSleep]. If it is not set, the runner must run in a
	// synctest bubble.
	RealTime bool
	// Slots, if not nil, is a semaphore that bounds how many requests of an open load are in flight. It is for
	// runs in real time.
	Slots   chan struct{}
	OnStart func() // called when the load begins; may be nil
	// OnChange, if not nil, is called just before and after the runner counts a request's start or end in Tally.
	OnChange func()
	// OnEnd is called with each request that has ended, possibly from several goroutines. It may be nil.
	OnEnd func(*Request)
	Tally Tally
	// MaxLateness, if not 0, keeps a load in real time from sending a whole backlog at once, as after the process
	// was suspended. If an open load has fallen behind its plan by more than this, it skips every search that is
	// overdue, unless it is late from waiting for Slots. A closed load is skipped only as a whole, if it would
	// start more than MaxLateness after its planned end. See [round.missed].
	MaxLateness time.Duration
	Skipped     atomic.Uint64 // requests of an open load that were skipped because of MaxLateness
	Log         *Log          // may be nil

	activity activityTracker
	inFlight sync.WaitGroup
	mu       sync.Mutex
	senders  map[string]Sender // by [Planned.senderKey]
	// due has an item for each request that Tally has not counted yet, ordered by the time at which the request is
	// sent. The item's value is the request's number of searches. See [Runner.CountSent].
	due minheap.Heap[int]

	// Only Run uses the next two fields.
	lastSlot time.Time // when a place in the channel Slots was last acquired
	resumed  time.Time // when the last pause of the process ended; see MaxLateness
}

// round is the state of one call of [Runner.Run], which sends the searches of one plan.
type round struct {
	*Runner
	ctx  context.Context
	plan *Plan
	zero time.Time
}

// Run sends the searches of a plan until ctx ends. The scenario's times, such as "at: 5s", count from zero.
// The last searches may still be in flight when Run returns.
func (r *Runner) Run(ctx context.Context, plan *Plan, zero time.Time) {
	if r.RealTime {
		plan.latency, plan.spacing = scenario.Range{}, 0
	}
	l := &round{r, ctx, plan, zero}
	l.sleepUntil(l.from())
	if r.OnStart != nil {
		r.OnStart()
	}
	if plan.spec.Clients == 0 {
		l.runOpen()
	} else if !l.missed(l.from() + time.Duration(plan.spec.For)) {
		l.runClosed()
	}
}

// Wait waits for the searches in flight.
func (r *Runner) Wait() { r.inFlight.Wait() }

func (r *Runner) senderOf(s *Planned) Sender {
	key := s.senderKey()
	r.mu.Lock()
	sender, known := r.senders[key]
	r.mu.Unlock()
	if known {
		return sender
	}
	sender = r.NewSender(s.Principal())
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.senders == nil {
		r.senders = map[string]Sender{}
	}
	r.senders[key] = sender
	return sender
}

func (l *round) now() time.Duration  { return time.Since(l.zero) }
func (l *round) from() time.Duration { return time.Duration(l.plan.spec.From) }

// maxPlainSleep is the longest simulated wait that ignores cancellation. A plain sleep is cheaper than a timer and
// a select, which matters in a retry storm. But a long sleep that goes on after cancellation would look like a
// deadlock.
const maxPlainSleep = 10 * time.Second

// sleepUntil waits until the given time on the scenario's clock, and reports whether the load goes on.
func (l *round) sleepUntil(at time.Duration) bool {
	if d := at - l.now(); d > maxPlainSleep || (l.RealTime && d > 0) {
		select {
		case <-time.After(d):
		case <-l.ctx.Done():
		}
	} else {
		time.Sleep(d)
	}
	return l.ctx.Err() == nil
}

// readyAt reports whether the load is still running, and so should send the search that is due at the given time.
// In real time it first waits until that time. A simulation saves that timer, and only waits for the search's
// arrival at its node.
func (l *round) readyAt(at time.Duration) bool {
	return l.ctx.Err() == nil && (!l.RealTime || l.sleepUntil(at))
}

// missed reports whether a search that is due at the given time on the scenario's clock must be skipped, because it
// was due before the end of the process's last pause, such as a suspension of the machine.
//
// missed also detects those pauses. It assumes that a pause has just ended if the given time is more than
// MaxLateness ago, and no place in the channel Slots was acquired within the last MaxLateness. The second condition
// keeps a load that is late from waiting for Slots from being taken for a paused one.
func (l *round) missed(at time.Duration) bool {
	if l.MaxLateness > 0 && min(l.now()-at, time.Since(l.lastSlot)) > l.MaxLateness {
		l.resumed = time.Now()
	}
	return l.zero.Add(at).Before(l.resumed)
}

// send creates the request for a search that is due at the given time, and logs it. The tally counts its searches
// only once that time has come; see [Runner.CountSent].
func (l *round) send(s Planned, at time.Duration) Request {
	r := l.plan.Request(s, at)
	l.Log.send(&r)
	l.mu.Lock()
	defer l.mu.Unlock()
	l.due.Push(r.sent, r.Number, r.Pending)
	return r
}

// CountSent counts the searches that were sent before the given time on the scenario's clock. Call it before
// reading the tally of a simulated load that is still running.
//
// A simulation saves a timer for each request: it prepares the request ahead of time, and only wakes
// up when that reaches its node. So nothing runs at the moment at which the client sends it.
func (r *Runner) CountSent(before time.Duration) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for len(r.due) > 0 && r.due[0].At < before {
		for range r.due.Pop().Value {
			r.Tally.Send()
		}
	}
}

// NextSend returns the time of the earliest send that [Runner.CountSent] has yet to count. ok is false if no request
// has been prepared.
func (r *Runner) NextSend() (at time.Duration, ok bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(r.due) == 0 {
		return 0, false
	}
	return r.due[0].At, true
}

// runOpen sends the searches of an open load. It hands each request to a worker goroutine when the request reaches
// its node. If no worker is idle, it starts another one, so that no search delays another.
func (l *round) runOpen() {
	// Idle workers receive from this channel. Reusing them is cheaper than new goroutines, whose stacks would have
	// to grow again.
	idle := make(chan Request)
	defer close(idle)
	for r := range l.arrivals {
		l.sleepUntil(r.Arrives)
		select {
		case idle <- r:
		default:
			l.startWorker(r, idle)
		}
		if !l.RealTime {
			// Let the worker run now. If its search is throttled at once, the worker is idle again for the next
			// search of a burst.
			runtime.Gosched()
		}
	}
}

// arrivals yields the requests of an open load as they reach their nodes. On the simulated network one request can
// overtake another. So before it yields a request, it prepares all those that are sent before that request
// arrives.
func (l *round) arrivals(yield func(Request) bool) {
	var inTransit minheap.Heap[Request]
	for s, more := l.plan.Next(); ; {
		at := l.from() + s.At
		switch {
		case len(inTransit) > 0 && (!more || inTransit[0].At <= at):
			if !yield(inTransit.Pop().Value) {
				return
			}
		case !more || !l.readyAt(at):
			return
		case l.missed(at):
			l.Skipped.Add(1)
			s, more = l.plan.Next()
		case l.acquireSlot():
			r := l.send(s, at)
			inTransit.Push(r.Arrives, r.Number, r)
			s, more = l.plan.Next()
		default:
			return
		}
	}
}

func (l *round) startWorker(r Request, next <-chan Request) {
	l.inFlight.Go(func() {
		for more := true; more; r, more = <-next {
			l.complete(&r)
			if l.Slots != nil {
				<-l.Slots
			}
		}
	})
}

func (l *round) acquireSlot() bool {
	if l.Slots != nil {
		select {
		case l.Slots <- struct{}{}:
			l.lastSlot = time.Now()
			// Return true even if ctx has also ended. Only a search releases the slot, so it would otherwise leak.
			return true
		case <-l.ctx.Done():
		}
	}
	return l.ctx.Err() == nil
}

// runClosed runs clients that each wait for a response before their next search.
func (l *round) runClosed() {
	var clients sync.WaitGroup
	for client := range uint64(l.plan.spec.Clients) {
		clients.Go(func() {
			var r Request
			delay, sends := l.plan.FirstDelay(client)
			for s, at, more := l.plan.OfClient(client, 0), l.now()+delay, sends; more; s, at, more = r.Successor(l.now()) {
				if !l.readyAt(at) {
					return
				}
				r = l.send(s, at)
				l.sleepUntil(r.Arrives)
				l.complete(&r)
			}
		})
	}
	clients.Wait()
}

// complete makes all attempts of a request whose first attempt has just reached its node, and counts how it ended.
func (l *round) complete(r *Request) {
	l.changed()
	l.CountSent(r.sent + 1)
	l.changed()
	sender := l.senderOf(&r.Planned)
	// The clock can be before r.Arrives, because [round.backOff] cuts short the backoff of a client that has given
	// up.
	for r.BeginAttempt(max(l.now(), r.Arrives)) {
		response := l.attempt(sender, r)
		if !r.EndAttempt(l.now(), response) {
			break
		}
		if !l.backOff(r) {
			r.Outcome = outcome.Cancelled
			break
		}
	}
	l.changed()
	index := r.logIndex
	for s := range r.Searches {
		l.Tally.CountEnd(s)
		l.Log.end(index, s)
		index++
	}
	l.changed()
	if l.OnEnd != nil {
		l.OnEnd(r)
	}
}

func (r *Runner) changed() {
	if r.OnChange != nil {
		r.OnChange()
	}
}

// maxFutileBackoff is how long a backoff may go on after its client has given up and its load is over. Such a
// backoff leads to no retry. It is normally still waited out, because its end decides when a closed load's client
// sends its next search, and when the run lifts its faults. But a backoff of days must not prolong the run.
const maxFutileBackoff = time.Minute

// backOff waits until the retry of a request reaches its node, and reports whether the load goes on.
func (l *round) backOff(r *Request) bool {
	until := r.Arrives
	if givesUp, impatient := r.givesUpAt(); impatient {
		until = min(until, max(givesUp+r.back, l.from()+time.Duration(l.plan.spec.For))+maxFutileBackoff)
	}
	l.activity.beginBackoff(until)
	goesOn := l.sleepUntil(until)
	l.activity.endBackoff(l.now())
	return goesOn
}

// attempt sends a request once. A client that gives up does not wait for the node, where the
// search may still be queued.
func (l *round) attempt(sender Sender, r *Request) Response {
	began := l.now()
	l.activity.beginAttempt(began)
	at, impatient := r.DisconnectsAt()
	if !impatient {
		defer l.activity.endAttempt(began)
		response := sender.Attempt(sender.Context, r)
		response.Disconnected = sender.Context.Err() != nil
		return response
	}
	// Cancel the context from a timer instead of giving it a deadline. The node would take a deadline for a
	// timeout, and not for a client that has disconnected.
	ctx, disconnect := context.WithCancel(sender.Context)
	defer disconnect()
	defer time.AfterFunc(at-l.now(), disconnect).Stop()
	sent := *r
	responses := make(chan Response, 1)
	l.inFlight.Go(func() {
		defer l.activity.endAttempt(began)
		responses <- sender.Attempt(ctx, &sent)
	})
	var response Response
	select {
	case response = <-responses:
	case <-ctx.Done():
	}
	response.Disconnected = ctx.Err() != nil
	return response
}
