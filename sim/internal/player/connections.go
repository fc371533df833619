package player

import (
	"context"
	"maps"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/wlmsim/wlmsim/sim/scenario"
)

// connections holds the requests of steps that are in progress, by their names.
type connections struct {
	mu sync.Mutex
	of map[string]*connection
}

// connection is a request whose client can disconnect.
type connection struct {
	exchange
	id   string // The id of its step, or "".
	name string // The id, with a number while an earlier execution of the step is in progress.

	// The client's context ends when it disconnects, and the node's when the node notices that.
	client, server             context.Context
	cancelClient, cancelServer context.CancelFunc
}

// connect starts the request of a step. The caller must call [Player.hangUp] after the response.
func (p *Player) connect(id string, n Node) *connection {
	c := &connection{exchange: p.newExchange(n), id: id, name: id}
	c.client, c.cancelClient = context.WithCancel(p.ctx)
	c.server, c.cancelServer = context.WithCancel(p.ctx)
	all := &p.connections
	all.mu.Lock()
	defer all.mu.Unlock()
	for n := 2; all.of[c.name] != nil; n++ {
		c.name = id + "#" + strconv.Itoa(n)
	}
	all.of[c.name] = c
	return c
}

func (p *Player) hangUp(c *connection) {
	c.cancelClient()
	c.cancelServer()
	p.connections.mu.Lock()
	defer p.connections.mu.Unlock()
	delete(p.connections.of, c.name)
}

// gaveUp is the reason for which a client that has disconnected gets no response.
const gaveUp = "the client gave up"

// receive calls serve when the request arrives, and returns the response as the client sees it. A
// client that has disconnected sees none.
func (c *connection) receive(serve func() scenario.Answer) (answer scenario.Answer, disconnected bool) {
	answer = c.deliver(serve)
	if c.client.Err() == nil {
		return answer, false
	}
	none := noAnswer(gaveUp)
	none.Node, none.Took = answer.Node, answer.Took
	return none, true
}

// ofStep returns the requests of a step that are in progress.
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

// Disconnect breaks the connections of a step's requests. The node notices after the
// network's latency.
func (p *Player) Disconnect(id string) {
	for _, c := range p.connections.ofStep(id) {
		c.cancelClient()
		if p.script.explored {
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
