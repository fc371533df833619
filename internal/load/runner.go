package load

import (
	"context"
	"sync"
	"time"

	"github.com/wlmsim/wlmsim/sim/scenario"
)

// Sender sends the searches of one principal.
type Sender struct {
	Context context.Context // from which that of each attempt derives
	Attempt func(context.Context, *Request) Response
}

// Runner sends the searches of a load at their times.
type Runner struct {
	NewSender func(user string, roles []string) Sender // its results are cached
	// RealTime is for nodes on sockets: the file's latency is not added, and a context
	// interrupts waits. Without it the runner must be in a bubble.
	RealTime bool
	// Slots bounds the in-flight searches of an open load in real time, unless it is nil.
	Slots chan struct{}
	// Inline promises that an attempt calls [Admitted] before it waits; see [worker].
	Inline  bool
	OnStart func() // called when the load begins; may be nil
	Tally   Tally

	inFlight sync.WaitGroup
	mu       sync.Mutex
	senders  map[string]Sender // by [Planned.Sender]
}

// round is one pass through a plan.
type round struct {
	*Runner
	ctx  context.Context
	plan *Plan
	zero time.Time
}

// Run sends the searches of a plan until ctx ends. zero is time 0 of the file. The last
// searches may still be in flight when it returns.
func (r *Runner) Run(ctx context.Context, plan *Plan, zero time.Time) {
	if r.RealTime {
		plan.latency = scenario.Range{}
	}
	l := &round{r, ctx, plan, zero}
	l.sleepUntil(l.from())
	if r.OnStart != nil {
		r.OnStart()
	}
	switch {
	case plan.spec.Clients > 0:
		l.runClosed()
	case r.RealTime:
		l.runOpen()
	default:
		l.runWorkers()
	}
}

// Wait waits for the searches in flight.
func (r *Runner) Wait() { r.inFlight.Wait() }

func (r *Runner) senderOf(s *Planned) Sender {
	key := s.Sender()
	r.mu.Lock()
	sender, known := r.senders[key]
	r.mu.Unlock()
	if known {
		return sender
	}
	sender = r.NewSender(s.User, s.Roles)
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

// sleepUntil waits until a time of the file, and reports whether the load goes on.
func (l *round) sleepUntil(at time.Duration) bool {
	if d := at - l.now(); l.RealTime && d > 0 {
		select {
		case <-time.After(d):
		case <-l.ctx.Done():
		}
	} else {
		time.Sleep(d)
	}
	return l.ctx.Err() == nil
}

// send counts a search and returns its request.
func (l *round) send(s Planned, at time.Duration) Request {
	l.Tally.Send()
	return l.plan.Request(s, at)
}

// runOpen starts a goroutine for each search at its time.
func (l *round) runOpen() {
	for s, more := l.plan.Next(); more && l.sleepUntil(l.from()+s.At) && l.acquireSlot(); s, more = l.plan.Next() {
		r := l.send(s, l.now())
		l.inFlight.Go(func() {
			l.complete(&r, nil)
			if l.Slots != nil {
				<-l.Slots
			}
		})
	}
}

func (l *round) acquireSlot() bool {
	if l.Slots != nil {
		select {
		case l.Slots <- struct{}{}:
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
			for s, at, more := l.plan.OfClient(client, 0), l.now(), true; more; s, at, more = r.Successor(l.now()) {
				if l.ctx.Err() != nil || l.RealTime && !l.sleepUntil(at) {
					return
				}
				r = l.send(s, at)
				l.sleepUntil(r.Arrives)
				l.complete(&r, nil)
			}
		})
	}
	clients.Wait()
}

// complete makes the attempts of a request that has just arrived. leader may be nil.
func (l *round) complete(r *Request, leader *worker) {
	sender := l.senderOf(&r.Planned)
	sender.Context = leader.leading(sender.Context)
	for r.BeginAttempt(l.now()) {
		response := l.attempt(sender, r)
		if !r.EndAttempt(l.now(), response) {
			break
		}
		leader.handOver()
		if !l.sleepUntil(r.Arrives) {
			r.Outcome = Cancelled
			break
		}
	}
	l.Tally.end(r)
}

func (l *round) attempt(sender Sender, r *Request) Response {
	ctx := sender.Context
	if at, ok := r.DisconnectsAt(); ok {
		var disconnect context.CancelFunc
		ctx, disconnect = context.WithCancel(ctx) // a deadline would look like a timeout to the node
		defer disconnect()
		defer time.AfterFunc(at-l.now(), disconnect).Stop()
	}
	response := sender.Attempt(ctx, r)
	response.Disconnected = ctx.Err() != nil
	return response
}
