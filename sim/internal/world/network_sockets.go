package world

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/wlmsim/wlmsim/cluster/gossip"
	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/internal/live"
	"github.com/wlmsim/wlmsim/sim/internal/live/livenet"
	"github.com/wlmsim/wlmsim/sim/internal/player"
	"github.com/wlmsim/wlmsim/sim/internal/player/observer"
	"github.com/wlmsim/wlmsim/sim/netsim"
	"github.com/wlmsim/wlmsim/sim/node"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// socketNetwork implements [network] with loopback sockets, for a live run. Package livenet adds
// latency and partitions to them.
type socketNetwork struct {
	w       *world // w is nil until build is called.
	clients socketClients
	streams atomic.Uint64 // streams gives each TCP stream a number, which identifies it in the search for leaked user names.

	mu        sync.Mutex
	endpoints []endpoint // endpoints has an entry for every start of a node so far, oldest first.
	faults    []socketFault
}

// socketFault is a partition or an added latency that is in force in a live run. effect records
// whether any message was affected.
type socketFault struct {
	*livenet.Fault
	effect *observer.Effect
}

// An endpoint holds the sockets of a node, from one start until it crashes or stops.
type endpoint struct {
	live.Addresses
	member *member
	// addressChanges is how often the node had been moved to a new address when these sockets were
	// opened. A restart reuses their ports only if the node has not been moved since.
	addressChanges int32
	host           *livenet.Host
}

// build starts the nodes, and creates the scenario's indices, groups and rules.
//
// Events are recorded with time 0 until all initial nodes have started. The invariant checks treat
// a node that starts after time 0 as a disruption, and would excuse real violations because of it.
func (n *socketNetwork) build(w *world) (err error) {
	n.w = w
	n.clients.transport = newTransport()
	if w.wiretap, err = netsim.NewSearch([]byte(player.Mark), nil); err != nil {
		return err
	}
	var origin atomic.Pointer[time.Time]
	w.record.now = func() time.Duration {
		if at := origin.Load(); at != nil {
			return time.Since(*at)
		}
		return 0
	}
	// This event tells the invariant checks that any message may be slow, as it can be on a busy
	// machine.
	w.local.tellChecks(history.Event{Kind: history.Configured})
	w.local.addMembers(w.file.NodeNames())
	if err := w.local.startMembers(); err != nil {
		return err
	}
	origin.Store(new(time.Now()))
	return w.local.populateWhenReady()
}

func (n *socketNetwork) addHost(*member, string)        {}
func (n *socketNetwork) gossipAddress(m *member) string { return n.endpointOf(m).Gossip }
func (n *socketNetwork) crash(m *member)                { n.endpointOf(m).host.Close() }
func (n *socketNetwork) pause(m *member) func()         { return n.endpointOf(m).host.Pause() }

// newest returns the most recently opened endpoint that matches, or the zero value.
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

// connect opens the sockets of a starting node, puts them into its configuration, and starts its
// HTTP server.
func (n *socketNetwork) connect(c *node.Config, inc *incarnation) (err error) {
	inc.configureReplica(c)
	e := endpoint{member: inc.m, addressChanges: inc.m.addressChanges.Load(), host: livenet.NewHost(nil)}
	e.host.Tap = func(peer string, incoming, datagram bool) func([]byte) {
		return n.tap(inc.m.name, peer, incoming, datagram)
	}
	e.host.Sent = func(peer string, incoming bool) { n.markEffective(inc.m, peer, incoming) }
	if previous := n.endpointOf(inc.m); previous.addressChanges == e.addressChanges {
		e.Addresses = previous.Addresses
	}
	if e.Addresses, err = live.Attach(c, e.host, e.Addresses); err != nil {
		return fmt.Errorf("sockets of %s: %w", inc.m.name, err)
	}
	c.Gossip.Network = inc.gated(c.Gossip.Network)
	n.clients.serve(inc, c.HTTP.Listener)
	c.HTTP.Listener = nil
	n.change(func() { n.endpoints = append(n.endpoints, e) })
	return nil
}

// tap returns a function that searches the bytes between a node and a peer for the names of users
// and roles, which should never leave their node.
func (n *socketNetwork) tap(self, peer string, incoming, datagram bool) func([]byte) {
	address, _ := netip.ParseAddrPort(peer) // The port only appears in messages, so an error does not matter.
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

// markEffective is called for each message between nodes. It records which network faults affected
// the message, so that the run does not warn that they did nothing. Among the faults between the
// two nodes, those are every partition and the newest fault. A message to a node that is down
// counts only until the sender knows of the outage, since the message would bring back the reset that tells of it.
func (n *socketNetwork) markEffective(self *member, peer string, incoming bool) {
	from, to := self, n.endpointAt(peer).member
	if to == nil || from.current.Load() == nil || from.knowsOutageOf(to) {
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

// knowsOutageOf reports whether peer is down, and m already lists it as dead.
func (m *member) knowsOutageOf(peer *member) bool {
	running := m.current.Load()
	isDeadPeer := func(listed gossip.Member) bool { return listed.Name == peer.name && !listed.Alive }
	return running != nil && peer.current.Load() == nil && slices.ContainsFunc(running.node.Members(), isDeadPeer)
}

// link starts a partition or a latency, the only link faults that a live run supports.
func (n *socketNetwork) link(w *world, l *scenario.Link, sides [][]string, step *linkFault) error {
	fault := &livenet.Fault{Sides: sides, OneWay: l.OneWay, Path: pathWith(cmp.Or(l.Latency, n.w.file.Cluster.Latency))}
	fault.Blocked = l.Loss == 1
	n.change(func() { n.faults = append(n.faults, socketFault{fault, step.effect}) })
	remove := func() { n.faults = slices.DeleteFunc(n.faults, func(f socketFault) bool { return f.Fault == fault }) }
	w.player.StartFault(&player.Fault{Text: fault.String(), Type: linkFaultType(&l.Network, sides...), Link: true, Partition: fault.Blocked, End: func() { n.change(remove) }}, &l.Lasting)
	return nil
}

func pathWith(latency *scenario.Range) livenet.Path {
	return livenet.Path{MinLatency: time.Duration(latency.Min), MaxLatency: time.Duration(latency.Max)}
}

// change calls edit with the mutex held, so that edit can modify n.endpoints or n.faults. It then
// recomputes the latency and the partitions between all nodes.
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

// close drops the messages that are still in flight, and the clients' idle connections.
func (n *socketNetwork) close(*world) error {
	for _, e := range n.endpoints {
		e.host.Close()
	}
	n.clients.transport.CloseIdleConnections()
	return nil
}
