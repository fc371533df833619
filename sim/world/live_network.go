package world

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/internal/livenet"
	"github.com/wlmsim/wlmsim/sim/internal/player"
	"github.com/wlmsim/wlmsim/sim/live"
	"github.com/wlmsim/wlmsim/sim/netsim"
	"github.com/wlmsim/wlmsim/sim/node"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// socketNetwork connects the nodes of a live run.
type socketNetwork struct {
	w       *world // build sets this.
	clients socketClients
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
	member         *member
	addressChanges int32 // of the member by then
	host           *livenet.Host
}

// build keeps the history's clock at 0 until the initial nodes have started. The checks would
// take a later start for a disruption, which excuses violations.
func (n *socketNetwork) build(w *world) (err error) {
	n.w, n.clients.transport = w, newTransport()
	if w.wiretap, err = netsim.NewSearch([]byte(player.Mark), nil); err != nil {
		return err
	}
	w.record.checks.Observe(history.Event{Kind: history.Configured}) // A busy machine can delay any message.
	var origin atomic.Pointer[time.Time]
	w.record.now = func() time.Duration {
		if at := origin.Load(); at != nil {
			return time.Since(*at)
		}
		return 0
	}
	w.addMembers(w.file.NodeNames())
	if err := w.startMembers(); err != nil {
		return err
	}
	origin.Store(new(time.Now()))
	return w.populateWhenReady()
}

func (n *socketNetwork) addHost(*member, string)        {}
func (n *socketNetwork) gossipAddress(m *member) string { return n.endpointOf(m).Gossip }
func (n *socketNetwork) crash(m *member)                { n.endpointOf(m).host.Close() }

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
func (n *socketNetwork) connect(c *node.Config, l *incarnation) (err error) {
	l.configureReplica(c)
	e := endpoint{member: l.m, addressChanges: l.m.addressChanges.Load(), host: livenet.NewHost(nil)}
	e.host.Tap = func(peer string, incoming, datagram bool) func([]byte) {
		return n.tap(l.m.name, peer, incoming, datagram)
	}
	e.host.Sent = func(peer string, incoming bool) { n.hitFaults(l.m, peer, incoming) }
	if previous := n.endpointOf(l.m); previous.addressChanges == e.addressChanges {
		e.Addresses = previous.Addresses
	}
	if e.Addresses, err = live.Attach(c, e.host, e.Addresses); err != nil {
		return fmt.Errorf("sockets of %s: %w", l.m.name, err)
	}
	c.Gossip.Network = l.m.gated(c.Gossip.Network)
	n.clients.serve(l, c.HTTP.Listener)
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
	return n.w.wiretap.Stream(flow)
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
func (n *socketNetwork) link(w *world, l *scenario.Link, sides [][]string, one *linkFault) error {
	fault := &livenet.Fault{Sides: sides, OneWay: l.OneWay, Path: pathWith(cmp.Or(l.Latency, n.w.file.Cluster.Latency))}
	fault.Blocked = l.Loss == 1
	n.change(func() { n.faults = append(n.faults, socketFault{fault, one.effect}) })
	remove := func() { n.faults = slices.DeleteFunc(n.faults, func(f socketFault) bool { return f.Fault == fault }) }
	w.StartFault(&player.Fault{Text: fault.String(), Type: linkType(&l.Network, sides...), Link: true, End: func() { n.change(remove) }}, &l.Lasting)
	return nil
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
func (n *socketNetwork) close(*world) error {
	for _, e := range n.endpoints {
		e.host.Close()
	}
	n.clients.transport.CloseIdleConnections()
	return nil
}
