package queue

import (
	"context"
	"time"

	"github.com/wlmsim/wlmsim/sim/internal/load"
	"github.com/wlmsim/wlmsim/sim/scenario"
	"github.com/wlmsim/wlmsim/wlm"
)

// source sends the searches of a load and counts how they end.
type source struct {
	*model
	spec    *scenario.Load
	plan    *load.Plan
	senders map[string]*sender // by user and roles
	kinds   map[kindKey]*kind
	load.Tally
}

// sender is a principal.
type sender struct {
	ctx     context.Context
	tallies []*load.Tally // of its load and user
}

// request is one search for its client.
type request struct {
	*source
	load.Request
	sender *sender
	kind   *kind
}

// begin sends the next search of an open load, or starts the clients of a closed one.
func (l *source) begin() {
	from := time.Duration(l.spec.From)
	for client := range uint64(l.spec.Clients) {
		l.after(from, action(func() { l.send(l.plan.OfClient(client, 0)) }))
	}
	if l.spec.Clients == 0 {
		l.open(from)
	}
}

func (l *source) open(from time.Duration) {
	if s, more := l.plan.Next(); more {
		l.after(from+s.At-l.now, action(func() {
			l.send(s)
			l.open(from)
		}))
	}
}

func (l *source) send(s load.Planned) {
	r := &request{source: l, Request: l.plan.Request(s, l.now)}
	r.sender = l.senderOf(&r.Request)
	key := kindKey{s.Index, s.Group, l.tagger.Group(s.User, s.Roles, s.Index)}
	if r.kind = l.kinds[key]; r.kind == nil {
		r.kind = l.kindOf(r.sender.ctx, l.spec, &r.Request)
		l.kinds[key] = r.kind
	}
	if r.kind.clients != nil {
		r.kind.clients.Send()
	}
	for _, t := range r.sender.tallies {
		t.Send()
	}
	l.after(r.Arrives-l.now, r)
}

func (l *source) senderOf(s *load.Request) *sender {
	key := s.Sender()
	from := l.senders[key]
	if from == nil {
		from = &sender{ctx: context.Background(), tallies: []*load.Tally{&l.Tally}}
		if s.User != "" || len(s.Roles) > 0 {
			from.ctx = wlm.WithPrincipal(from.ctx, wlm.Principal{User: s.User, Roles: s.Roles})
			from.tallies = append(from.tallies, l.users.of(s.User))
		}
		l.senders[key] = from
	}
	return from
}

// happen is the arrival of an attempt at its node.
func (r *request) happen() {
	if !r.BeginAttempt(r.now) {
		r.end()
		return
	}
	s := &search{model: r.model, request: r, on: r.nodes[r.Node()], kind: r.kind, id: r.ID()}
	if at, ok := r.DisconnectsAt(); ok {
		r.after(max(0, at-r.now), action(s.disconnect))
	}
	if s.kind.cancelAfter > 0 {
		r.after(s.kind.cancelAfter, action(s.cancel))
	}
	if s.kind.shared {
		r.coroutine(s.admit)
	} else {
		s.admit()
	}
}

// answered is the end of an attempt on its node.
func (r *request) answered(response load.Response) {
	if r.EndAttempt(r.now, response) {
		r.after(r.Arrives-r.now, r)
	} else {
		r.end()
	}
}

func (r *request) end() {
	r.last = r.now
	if r.kind.clients != nil {
		load.CountEnd(r.kind.clients, &r.Request)
	}
	for _, t := range r.sender.tallies {
		load.CountEnd(t, &r.Request)
	}
	if r.observer != nil {
		r.observer(r.spec.Name, r.kind.groupName, &r.Request)
	}
	if s, at, ok := r.Successor(r.now); ok {
		r.after(at-r.now, action(func() { r.send(s) }))
	}
}
