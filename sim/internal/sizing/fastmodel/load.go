package fastmodel

import (
	"context"
	"time"

	"github.com/wlmsim/wlmsim/sim/internal/player/load"
	"github.com/wlmsim/wlmsim/sim/scenario"
	"github.com/wlmsim/wlmsim/wlm"
)

// source sends the requests of one load (an entry in the scenario's "load" section), and counts how
// their searches end.
type source struct {
	*model
	spec    *scenario.Load
	plan    *load.Plan
	senders map[string]*sender // The key is [load.Planned.Sender], which combines a user and its roles.
	classes map[classKey]*searchClass
	next    arrival // next is the scheduled arrival of an open load.
	load.Tally
}

// sender is a user with its roles, on whose behalf a load sends requests.
type sender struct {
	ctx context.Context // ctx carries the user and the roles to the throttle.
	// tallies are the outcome counters that the sender's searches add to: that of the load, and that of
	// the user unless the sender is anonymous.
	tallies []*load.Tally
}

// request is a search or multi-search as its client sees it, from the first attempt to the last retry.
type request struct {
	*source
	load.Request
	sender *sender
	class  *searchClass
}

// start schedules the load's first requests. A closed load has a fixed number of clients, each of
// which sends its next request after the previous one has ended. An open load has no such clients:
// its requests arrive at planned times, whatever happens to the earlier ones.
func (l *source) start() {
	from := time.Duration(l.spec.From)
	for client := range uint64(l.spec.Clients) {
		if delay, sends := l.plan.FirstDelay(client); sends {
			l.after(from+delay, eventFunc(func() { l.send(l.plan.OfClient(client, 0)) }))
		}
	}
	if l.spec.Clients == 0 {
		l.scheduleNextArrival()
	}
}

// scheduleNextArrival schedules the next request of a load whose requests arrive at planned times (an
// open load). Each arrival schedules the one after it, which keeps the heap of events small.
func (l *source) scheduleNextArrival() {
	if s, more := l.plan.Next(); more {
		l.next = arrival{l, s}
		l.after(time.Duration(l.spec.From)+s.At-l.now, &l.next)
	}
}

// arrival is the [event] at which an open load sends a request.
type arrival struct {
	source *source
	search load.Planned
}

func (a *arrival) fire() {
	a.source.send(a.search)
	a.source.scheduleNextArrival()
}

// send counts the searches of a new request as sent, and schedules its arrival at a coordinator.
func (l *source) send(s load.Planned) {
	r := &request{source: l, Request: l.plan.Request(s, l.now)}
	r.sender = l.senderOf(&r.Request)
	r.class = r.classWithHeader(s.Group)
	for range r.Pending {
		r.eachTally((*load.Tally).Send)
	}
	l.after(r.Arrives-l.now, r)
}

// eachTally calls count for each set of outcome counters that the request's searches add to. There is
// one for their load, one for their workload group unless that is the default group, and one for their
// user unless they are anonymous.
func (r *request) eachTally(count func(*load.Tally)) {
	if r.class.groupTally != nil {
		count(r.class.groupTally)
	}
	for _, t := range r.sender.tallies {
		count(t)
	}
}

// classWithHeader returns the group, shards and timeouts ([searchClass]) that the request's searches
// have if their workloadGroupId header names the given group. "" means that they have no such header.
// The result is computed on first use, and then cached.
func (r *request) classWithHeader(header string) *searchClass {
	key := classKey{r.Index, header, r.tagger.Group(r.User, r.Roles, r.Index)}
	class := r.classes[key]
	if class == nil {
		tagged := r.Request
		tagged.Group = header
		class = r.learnClass(r.sender.ctx, r.spec, &tagged, key.ruleGroup)
		r.classes[key] = class
	}
	return class
}

// senderOf returns the sender for a request's principal, and creates it on first use.
func (l *source) senderOf(s *load.Request) *sender {
	principal := s.Planned.Principal()
	key := principal.CacheKey()
	from := l.senders[key]
	if from == nil {
		from = &sender{ctx: context.Background(), tallies: []*load.Tally{&l.Tally}}
		if !principal.IsZero() {
			from.ctx = wlm.WithPrincipal(from.ctx, wlm.Principal(principal))
		}
		if s.User != "" || len(s.Roles) > 0 {
			from.tallies = append(from.tallies, l.users.of(s.User))
		}
		l.senders[key] = from
	}
	return from
}

// fire starts the request's next attempt, which has just reached its coordinator. If the client has
// given up while it waited to retry, fire ends the request instead.
func (r *request) fire() {
	if !r.BeginAttempt(r.now) {
		r.end()
		return
	}
	var a attempt
	if r.IsMulti() {
		a = &multiSearch{request: r, itemCount: r.Pending}
	} else {
		a = r.newSearch(r.class, r.ID())
	}
	if at, ok := r.DisconnectsAt(); ok {
		r.after(max(0, at-r.now), eventFunc(a.disconnect))
	}
	a.start()
}

// attempt is one try of a client's request on a coordinator: a [search] or a [multiSearch].
type attempt interface {
	start()
	disconnect()
}

// endAttempt passes an attempt's response to the client, which either retries or ends the request.
func (r *request) endAttempt(response load.Response) {
	if r.EndAttempt(r.now, response) {
		r.after(r.Arrives-r.now, r)
	} else {
		r.end()
	}
}

// end counts the final outcome of each of the request's searches. If the load has a fixed number of
// clients that each send one request after another, it also schedules this client's next request.
func (r *request) end() {
	r.lastEnd = r.now
	for s := range r.Request.Searches {
		r.eachTally(func(t *load.Tally) { t.CountEnd(s) })
		if r.observer != nil {
			r.observer(r.spec.Name, r.class.groupName, s)
		}
	}
	if s, at, ok := r.Successor(r.now); ok {
		r.sendAt(at, s)
	}
}

// sendAt schedules a request of a closed load. It is a function of its own because the event moves s to the heap,
// which would otherwise also happen at the end of each request of an open load.
func (l *source) sendAt(at time.Duration, s load.Planned) {
	l.after(at-l.now, eventFunc(func() { l.send(s) }))
}
