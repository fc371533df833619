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

// request is one search or multi-search for its client.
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
	r.kind = r.kindWith(s.Group)
	for range r.Pending {
		if r.kind.clients != nil {
			r.kind.clients.Send()
		}
		for _, t := range r.sender.tallies {
			t.Send()
		}
	}
	l.after(r.Arrives-l.now, r)
}

// kindWith returns the kind of the request's searches if their header names a group, or none.
func (r *request) kindWith(header string) *kind {
	key := kindKey{r.Index, header, r.tagger.Group(r.User, r.Roles, r.Index)}
	k := r.kinds[key]
	if k == nil {
		tagged := r.Request
		tagged.Group = header
		k = r.kindOf(r.sender.ctx, r.spec, &tagged)
		r.kinds[key] = k
	}
	return k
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
	var a attempt
	if r.IsMulti() {
		a = &multiSearch{request: r, size: r.Pending}
	} else {
		a = r.newSearch(r.kind, r.ID())
	}
	if at, ok := r.DisconnectsAt(); ok {
		r.after(max(0, at-r.now), action(a.disconnect))
	}
	a.start()
}

// attempt is a search or a multi-search on its coordinator.
type attempt interface {
	start()
	disconnect()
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
	for s := range r.Request.Searches {
		if r.kind.clients != nil {
			load.CountEnd(r.kind.clients, s)
		}
		for _, t := range r.sender.tallies {
			load.CountEnd(t, s)
		}
		if r.observer != nil {
			r.observer(r.spec.Name, r.kind.groupName, s)
		}
	}
	if s, at, ok := r.Successor(r.now); ok {
		r.after(at-r.now, action(func() { r.send(s) }))
	}
}
