package player

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/wlmsim/wlmsim/sim/internal/player/load"
	"github.com/wlmsim/wlmsim/sim/internal/searchname"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// connections holds the in-flight requests of the scenario's steps, so that an "end" step can
// disconnect their clients. The map's key is the connection's name.
type connections struct {
	mu sync.Mutex
	of map[string]*connection
}

// connection represents one in-flight request of a scenario step. Cancelling its contexts simulates a
// client that disconnects.
type connection struct {
	exchange
	id   string // This is the id of the step that sent the request, or "".
	name string // The name is the id, made unique with a suffix such as "#2" if requests overlap.

	// The client context is cancelled as soon as the client disconnects. The server context is
	// cancelled one network latency later, when the node notices the disconnection.
	client, server context.Context
	cancelClient   context.CancelCauseFunc
	cancelServer   context.CancelFunc
}

// disconnection is the cause with which [Player.Disconnect] cancels a client's context.
type disconnection struct{ at time.Time }

func (disconnection) Error() string { return load.ReasonGaveUp }

// connect registers a new request from the step with the given id to node n. The caller must call
// [Player.hangUp] after the response.
func (p *Player) connect(id string, n Node) *connection {
	c := &connection{exchange: p.newExchange(n), id: id, name: id}
	c.client, c.cancelClient = context.WithCancelCause(p.ctx)
	c.server, c.cancelServer = context.WithCancel(p.ctx)
	all := &p.connections
	all.mu.Lock()
	defer all.mu.Unlock()
	for n := 2; all.of[c.name] != nil; n++ {
		c.name = searchname.Repetition(id, n)
	}
	all.of[c.name] = c
	return c
}

func (p *Player) hangUp(c *connection) {
	c.cancelClient(nil)
	c.cancelServer()
	p.connections.mu.Lock()
	defer p.connections.mu.Unlock()
	delete(p.connections.of, c.name)
}

// receive waits until the request has reached its node, calls serve, and waits until the response has
// travelled back. If the client has disconnected by then, receive discards the response, and returns
// status 0 with the reason "the client gave up". The latency then ends at the disconnection, although
// the step lasts until the node has finished the request.
func (c *connection) receive(serve func() scenario.Answer) (answer scenario.Answer, disconnected bool) {
	answer = c.deliver(serve)
	if c.client.Err() == nil {
		return answer, false
	}
	none := noAnswer(load.ReasonGaveUp)
	none.Node, none.Took = answer.Node, answer.Took
	if left, ok := errors.AsType[disconnection](context.Cause(c.client)); ok {
		none.Took = left.at.Sub(c.sent)
	}
	return none, true
}

// activity describes the steps' requests that are in flight. Its times are relative to the argument zero, which is
// time 0 of the file.
func (s *connections) activity(zero time.Time) (all load.Activity) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, c := range s.of {
		all.Add(load.Activity{InFlight: 1, OldestAttempt: c.sent.Sub(zero)})
	}
	return all
}

// ofStep returns the in-flight requests of the step with the given id, sorted by name.
func (s *connections) ofStep(id string) []*connection {
	s.mu.Lock()
	defer s.mu.Unlock()
	var all []*connection
	for _, name := range slices.Sorted(maps.Keys(s.of)) {
		if s.of[name].id == id {
			all = append(all, s.of[name])
		}
	}
	return all
}

// Disconnect makes the client of the step with the given id abandon its in-flight requests. The node
// notices after the network latency, or at once when schedules are explored.
func (p *Player) Disconnect(id string) {
	if p.Stopped() {
		return
	}
	for _, c := range p.connections.ofStep(id) {
		c.cancelClient(disconnection{at: time.Now()})
		if p.script.Explored {
			c.cancelServer()
			continue
		}
		arrival, _ := p.links.send(c.node)
		p.Clients.Go(func() {
			time.Sleep(time.Until(arrival))
			c.cancelServer()
		})
	}
}
