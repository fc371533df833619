package world

import (
	"context"
	"errors"
	"strconv"
	"sync"
	"time"

	"github.com/wlmsim/wlmsim/coordinator"
	"github.com/wlmsim/wlmsim/coordinator/rest"
	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/scenario"
	"github.com/wlmsim/wlmsim/wlm"
)

// load sends a stream of searches and counts their outcomes.
type load struct {
	Tally
	statuses statusTally

	w       *world
	spec    *scenario.Load
	plan    *Plan
	nodes   map[string]*member // by name, when the load was made
	senders map[string]sender  // by [Planned.Sender]

	// Used only by the leading worker; see [worker].
	next     Planned // the next request
	more     bool    // false after the last request
	inFlight arrivalQueue
	spare    []*request // ended requests to reuse

	mu      sync.Mutex
	over    bool
	idle    []*worker // the most recent last
	workers sync.WaitGroup
}

// request is one search of a load.
type request struct {
	Planned
	sender
	sent    time.Time
	arrives time.Time // at the node, for the first attempt
	back    time.Duration
	refused bool // the throttle rejected the last attempt
	partial bool // the answer lacks some shards
}

// sender is the principal that sends a search.
type sender struct {
	ctx   context.Context
	owner string // hash of the principal; see [world.owner]
}

func (w *world) newLoad(spec *scenario.Load) *load {
	l := &load{w: w, spec: spec, plan: NewPlan(w.file, spec, w.runSeed), nodes: map[string]*member{}, senders: map[string]sender{}}
	l.statuses.timed = w.body != nil || mentions(w.file, "latency_all")
	for _, name := range NodeNames(w.file) {
		l.nodes[name] = w.member(name)
	}
	return l
}

func (w *world) sender(user string, roles []string) sender {
	p := w.principal(user, roles)
	return sender{w.as(p), w.owner(p)}
}

// userName returns the name of a user of a load with users, counted from 0.
func userName(i int) string { return "user-" + strconv.Itoa(i+1) }

// run sends all searches of the load and waits for their ends.
func (l *load) run() {
	l.w.sleepUntil(time.Duration(l.spec.From))
	l.w.event(history.Event{Kind: history.LoadBegin, Detail: l.spec.Name})
	if l.spec.Clients > 0 {
		l.closed()
	} else {
		l.next, l.more = l.plan.Next()
		l.start()
	}
	l.workers.Wait()
	l.w.event(history.Event{Kind: history.LoadEnd, Detail: l.spec.Name})
}

// nextArrival returns the request that arrives next, or nil at the end. A request can
// overtake one that was sent earlier.
func (l *load) nextArrival() *request {
	for l.more && (len(l.inFlight) == 0 || l.instant(l.next.At).Before(l.inFlight[0].r.arrives)) {
		l.inFlight.push(l.request(l.next, l.instant(l.next.At)))
		l.next, l.more = l.plan.Next()
	}
	if len(l.inFlight) == 0 || l.w.ctx.Err() != nil {
		return nil
	}
	return l.inFlight.pop()
}

// instant converts a time since the start of the load.
func (l *load) instant(d time.Duration) time.Time {
	return l.w.zero.Add(time.Duration(l.spec.From) + d)
}

// request returns a new request that is sent at a given time.
func (l *load) request(p Planned, sent time.Time) *request {
	_, there, back := l.plan.Trip(p.Number, 1)
	r := l.blank()
	*r = request{Planned: p, sender: l.senderOf(&p), sent: sent, arrives: sent.Add(there), back: back}
	l.Send()
	return r
}

func (l *load) senderOf(p *Planned) sender {
	l.mu.Lock()
	defer l.mu.Unlock()
	key := p.Sender()
	s, known := l.senders[key]
	if !known {
		s = l.w.sender(p.User, p.Roles)
		l.senders[key] = s
	}
	return s
}

// blank returns a request to reuse, or a new one.
func (l *load) blank() *request {
	last := len(l.spare) - 1
	if last < 0 {
		return &request{}
	}
	r := l.spare[last]
	l.spare = l.spare[:last]
	return r
}

// finish carries out a request that has just arrived, with its retries.
func (l *load) finish(r *request, w *worker) {
	for attempt := 1; ; attempt++ {
		status := l.attempt(r, l.nodes[l.plan.Node(r.Number, attempt)], attempt)
		if end, over := l.end(r, status, attempt); over {
			l.Add(end, attempt, time.Since(r.sent)+r.back)
			l.statuses.add(end == Failed && status == 429, time.Since(r.sent)+r.back)
			return
		}
		w.handOver()
		wait, there, back := l.plan.Trip(r.Number, attempt+1)
		time.Sleep(r.back + wait + there)
		r.back = back
		if l.gaveUp(r, 0) {
			l.Add(Cancelled, attempt, time.Duration(l.spec.CancelAfter))
			l.statuses.add(false, time.Duration(l.spec.CancelAfter))
			return
		}
	}
}

// end returns the outcome of a request, or over false if the client retries.
func (l *load) end(r *request, status, attempt int) (end Outcome, over bool) {
	switch {
	case l.gaveUp(r, r.back):
		return Cancelled, true
	case l.plan.Again(status, attempt):
		return 0, false
	}
	return OutcomeOf(status, r.refused, r.partial), true
}

// gaveUp reports whether the client gives up within a time from now.
func (l *load) gaveUp(r *request, after time.Duration) bool {
	limit := time.Duration(l.spec.CancelAfter)
	return limit > 0 && time.Since(r.sent)+after > limit || l.w.ctx.Err() != nil
}

// backoff returns how long a client waits after an attempt.
func backoff(b *scenario.Retry, attempt int, d *draws) time.Duration {
	longest := float64(scenario.MaxTime)
	if b.Max > 0 {
		longest = float64(b.Max)
	}
	wait := float64(b.Wait)
	for range attempt - 1 {
		if wait *= b.Factor; wait >= longest || b.Factor == 1 {
			break
		}
	}
	wait = min(wait, longest)
	switch b.Jitter {
	case "full":
		wait *= d.share()
	case "equal":
		wait *= (1 + d.share()) / 2
	}
	return time.Duration(wait)
}

// attempt carries out one attempt, which has just arrived at its node. It returns the
// status that the client sees, which is 0 if the connection is refused or breaks.
func (l *load) attempt(r *request, m *member, attempt int) int {
	id := l.spec.Name + "-" + strconv.FormatUint(r.Number, 10)
	if attempt > 1 {
		id += "." + strconv.Itoa(attempt)
	}
	if l.w.record.on() {
		l.w.event(history.Event{Kind: history.RequestSent, Node: m.name, Search: id, Detail: r.owner})
	}
	status := 0
	if incarnation := m.current.Load(); incarnation != nil {
		status = l.search(r, incarnation, id)
	}
	if l.w.record.on() {
		seen := status
		if l.gaveUp(r, r.back) {
			seen = 0
		}
		l.w.event(history.Event{Kind: history.RequestAnswered, Node: m.name, Search: id, Status: seen})
	}
	return status
}

// search runs a search on a node.
func (l *load) search(r *request, incarnation *incarnation, id string) int {
	request := coordinator.Request{
		ID: id, Index: r.Index, Timeout: time.Duration(l.spec.Timeout), AllowPartial: l.spec.AllowPartial, Size: *l.spec.Size,
		ServiceTime: r.ServiceTime, Service: r.Service,
	}
	if l.spec.Group != "" {
		request.GroupHeader = l.w.ids.group(l.spec.Group)
	}
	ctx := r.ctx
	if l.spec.CancelAfter > 0 {
		var stop context.CancelFunc
		ctx, stop = context.WithCancel(ctx)
		defer stop()
		// The node notices after the message's way through the network.
		leaving := time.AfterFunc(time.Duration(l.spec.CancelAfter)-time.Since(r.sent)+r.back, stop)
		defer leaving.Stop()
	}
	if l.w.remote != nil {
		return l.remoteSearch(ctx, r, incarnation, id)
	}
	response, err := incarnation.node.Search(ctx, request)
	if incarnation.isGone() {
		return 0
	}
	_, r.refused = errors.AsType[*wlm.Rejection](err)
	switch {
	case err == nil:
		r.partial = response.Shards.Failed > 0
		return 200
	case r.refused: // no rest.Explain: with many rejections its texts take most of the time
		return 429
	}
	status, _, _ := rest.Explain(err)
	return status
}

// closed starts the clients of a closed load. Each sends its next search some time
// after the answer to the one before.
func (l *load) closed() {
	for i := range l.spec.Clients {
		l.workers.Go(func() { l.clientLoop(uint64(i)) })
	}
}

func (l *load) clientLoop(client uint64) {
	end := l.instant(time.Duration(l.spec.For))
	sent := time.Now()
	for k := uint64(0); sent.Before(end) && l.w.ctx.Err() == nil; k++ {
		r := l.request(l.plan.OfClient(client, k), sent)
		time.Sleep(time.Until(r.arrives))
		l.finish(r, nil)
		sent = time.Now().Add(r.back + time.Duration(l.spec.Think))
	}
}

// length returns how long searches are sent.
func (l *load) length() time.Duration {
	if rows := l.w.file.Trace(l.spec.Name); len(rows) > 0 {
		return rows[len(rows)-1].At
	}
	return time.Duration(l.spec.For)
}
