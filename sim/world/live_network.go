package world

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/wlmsim/wlmsim/sim/internal/livenet"
	"github.com/wlmsim/wlmsim/sim/internal/player"
	"github.com/wlmsim/wlmsim/sim/live"
	"github.com/wlmsim/wlmsim/sim/netsim"
	"github.com/wlmsim/wlmsim/sim/node"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// socketNetwork connects the nodes of a live run.
type socketNetwork struct {
	w       *world
	streams atomic.Uint64 // tapped so far

	mu        sync.Mutex
	endpoints []endpoint // of all incarnations, oldest first
	faults    []socketFault
}

type socketFault struct {
	*livenet.Fault
	effect *player.Effect
}

// endpoint has the sockets of an incarnation.
type endpoint struct {
	live.Addresses
	member *member
	moves  int32 // of the member by then
	host   *livenet.Host
}

// newest returns the last endpoint that matches, or the zero value.
func (n *socketNetwork) newest(matches func(endpoint) bool) endpoint {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, e := range slices.Backward(n.endpoints) {
		if matches(e) {
			return e
		}
	}
	return endpoint{}
}

func (n *socketNetwork) endpointOf(m *member) endpoint {
	return n.newest(func(e endpoint) bool { return e.member == m })
}

func (n *socketNetwork) endpointAt(address string) endpoint {
	return n.newest(func(e endpoint) bool { return e.Raft == address || e.Gossip == address })
}

// listen opens the sockets of an incarnation.
func (n *socketNetwork) listen(c *node.Config, l *incarnation) (err error) {
	e := endpoint{member: l.m, moves: l.m.moves.Load(), host: livenet.NewHost(nil)}
	e.host.Tap = func(peer string, incoming, datagram bool) func([]byte) {
		return n.tap(l.m.name, peer, incoming, datagram)
	}
	e.host.Sent = func(peer string, incoming bool) { n.hitFaults(l.m, peer, incoming) }
	if previous := n.endpointOf(l.m); previous.moves == e.moves {
		e.Addresses = previous.Addresses
	}
	if e.Addresses, err = live.Attach(c, e.host, e.Addresses); err != nil {
		return fmt.Errorf("sockets of %s: %w", l.m.name, err)
	}
	if n.w.starves {
		c.Gossip.Network = l.m.gate.network(c.Gossip.Network)
	}
	n.w.live.clients.serve(l, c.HTTP.Listener)
	c.HTTP.Listener = nil
	n.change(func() { n.endpoints = append(n.endpoints, e) })
	return nil
}

// tap searches the traffic between two nodes for the names of principals.
func (n *socketNetwork) tap(self, peer string, incoming, datagram bool) func([]byte) {
	address, _ := netip.ParseAddrPort(peer) // only for a message
	flow := netsim.Flow{From: self, To: peer, ToPort: int(address.Port())}
	if e := n.endpointAt(peer); e.member != nil {
		flow.To = e.member.name
	}
	if incoming {
		flow = netsim.Flow{From: flow.To, FromPort: flow.ToPort, To: self}
	}
	if !datagram {
		flow.Stream = n.streams.Add(1)
	}
	return n.w.search.Stream(flow)
}

// hitFaults records a message between running nodes in the faults that decide its path.
func (n *socketNetwork) hitFaults(self *member, peer string, incoming bool) {
	from, to := self, n.endpointAt(peer).member
	if to == nil || to.current.Load() == nil || from.current.Load() == nil {
		return
	}
	if incoming {
		from, to = to, from
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	overridden := false
	for _, f := range slices.Backward(n.faults) {
		if f.Affects(from.name, to.name) && (f.Blocked || !overridden) {
			f.effect.Hit()
			overridden = true
		}
	}
}

// link plays the step link.
func (n *socketNetwork) link(l *scenario.Link, sides [][]string, effect *player.Effect) {
	fault := &livenet.Fault{Sides: sides, OneWay: l.OneWay, Path: pathWith(cmp.Or(l.Latency, n.w.file.Cluster.Latency))}
	fault.Blocked = l.Loss == 1
	n.change(func() { n.faults = append(n.faults, socketFault{fault, effect}) })
	remove := func() { n.faults = slices.DeleteFunc(n.faults, func(f socketFault) bool { return f.Fault == fault }) }
	n.w.StartFault(&player.Fault{Text: fault.String(), Type: linkType(&l.Network, sides...), Link: true, End: func() { n.change(remove) }}, &l.Lasting)
}

func pathWith(latency *scenario.Range) livenet.Path {
	return livenet.Path{MinLatency: time.Duration(latency.Min), MaxLatency: time.Duration(latency.Max)}
}

// change edits the endpoints or faults, and gives every host the links that result.
func (n *socketNetwork) change(edit func()) {
	n.mu.Lock()
	defer n.mu.Unlock()
	edit()
	addresses := map[string][]string{}
	usual := &livenet.Fault{Path: pathWith(n.w.file.Cluster.Latency)}
	for _, e := range n.endpoints {
		addresses[e.member.name] = append(addresses[e.member.name], e.Raft, e.Gossip)
		usual.Sides = append(usual.Sides, []string{e.member.name})
	}
	faults := []*livenet.Fault{usual}
	for _, f := range n.faults {
		faults = append(faults, f.Fault)
	}
	for _, e := range n.endpoints {
		e.host.SetLinks(livenet.LinksOf(e.member.name, addresses, faults))
	}
}

// close ends what is still in flight, after the nodes have stopped.
func (n *socketNetwork) close() {
	for _, e := range n.endpoints {
		e.host.Close()
	}
}
