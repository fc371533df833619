package queue

import (
	"context"
	"strconv"
	"time"

	"github.com/wlmsim/wlmsim/sim/scenario"
	"github.com/wlmsim/wlmsim/sim/world"
	"github.com/wlmsim/wlmsim/wlm"
)

// load sends the searches of a load and counts how they end.
type load struct {
	*model
	spec    *scenario.Load
	plan    *world.Plan
	senders map[string]*sender // by user, roles and index
	world.Tally
}

// sender is who sends searches of one kind.
type sender struct {
	ctx  context.Context
	user *world.Tally
	kind *kind
}

// request is one search for its client.
type request struct {
	*load
	world.Planned
	sender  *sender
	sent    time.Duration
	back    time.Duration // how long the answer travels
	attempt int
	then    func() // the client goes on; nil: it does not wait
}

// begin sends the next search of an open load, or starts the clients of a closed one.
func (l *load) begin() {
	from := time.Duration(l.spec.From)
	for client := range uint64(l.spec.Clients) {
		l.after(from, action(func() { l.next(client, 0) }))
	}
	if l.spec.Clients == 0 {
		l.open(from)
	}
}

func (l *load) open(from time.Duration) {
	if s, more := l.plan.Next(); more {
		l.after(from+s.At-l.now, action(func() {
			l.send(s, nil)
			l.open(from)
		}))
	}
}

// next sends the nth search of a client.
func (l *load) next(client, n uint64) {
	if l.now < time.Duration(l.spec.From+l.spec.For) {
		l.send(l.plan.OfClient(client, n), func() { l.next(client, n+1) })
	}
}

func (l *load) send(s world.Planned, then func()) {
	_, there, back := l.plan.Trip(s.Number, 1)
	l.last = l.now
	from := l.senderOf(&s)
	for _, t := range []*world.Tally{&l.Tally, from.user, from.kind.clients} {
		if t != nil {
			t.Send()
		}
	}
	l.after(there, &request{load: l, Planned: s, sender: from, sent: l.now, back: back, attempt: 1, then: then})
}

func (l *load) senderOf(s *world.Planned) *sender {
	key := s.Sender() + "\x01" + s.Index
	from := l.senders[key]
	if from == nil {
		from = &sender{ctx: context.Background()}
		if s.User != "" || len(s.Roles) > 0 {
			from.ctx, from.user = wlm.WithPrincipal(from.ctx, wlm.Principal{User: s.User, Roles: s.Roles}), l.users.of(s.User)
		}
		from.kind = l.kindOf(from.ctx, l.spec, s)
		l.senders[key] = from
	}
	return from
}

// happen is the arrival of an attempt at its node.
func (r *request) happen() {
	limit := time.Duration(r.spec.CancelAfter)
	if limit > 0 && r.now-r.sent > limit {
		r.end(world.Cancelled, limit)
		return
	}
	s := &search{model: r.model, request: r, on: r.nodes[r.plan.Node(r.Number, r.attempt)], kind: r.sender.kind, id: r.spec.Name + "-" + strconv.FormatUint(r.Number, 10)}
	if r.attempt > 1 {
		s.id += "." + strconv.Itoa(r.attempt)
	}
	if limit > 0 {
		r.after(r.sent+limit+r.back-r.now, action(func() { s.end(0, false) }))
	}
	s.admit()
}

// answered is the end of an attempt on its node.
func (r *request) answered(status int, refused, partial bool) {
	limit, took := time.Duration(r.spec.CancelAfter), r.now-r.sent+r.back
	switch {
	case limit > 0 && took > limit:
		r.end(world.Cancelled, limit)
	case r.plan.Again(status, r.attempt):
		r.attempt++
		wait, there, back := r.plan.Trip(r.Number, r.attempt)
		r.after(r.back+wait+there, r)
		r.back = back
	default:
		r.end(world.OutcomeOf(status, refused, partial), took)
	}
}

func (r *request) end(how world.Outcome, took time.Duration) {
	for _, t := range []*world.Tally{&r.Tally, r.sender.user, r.sender.kind.clients} {
		if t != nil {
			t.Add(how, r.attempt, took)
		}
	}
	if r.then != nil {
		r.after(r.back+time.Duration(r.spec.Think), action(r.then))
	}
}
