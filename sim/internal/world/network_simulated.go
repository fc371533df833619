package world

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/gossip"
	"github.com/wlmsim/wlmsim/sim/internal/player"
	"github.com/wlmsim/wlmsim/sim/netsim"
	"github.com/wlmsim/wlmsim/sim/node"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// A simulated node listens on these ports until it restarts at a new address.
const (
	GossipPort = 7946 // Other nodes send gossip and search requests to this port.
	RaftPort   = 8300 // Other nodes send Raft messages to this port.

	httpPort = 9200
	portStep = 100 // Each restart at a new address adds this to all three ports.
)

// simulatedNetwork implements [network] in memory, with package netsim. It has no fields, because
// it keeps its state in the fields world.net and member.host.
type simulatedNetwork struct{}

func (simulatedNetwork) build(w *world) (err error) {
	if w.wiretap, err = netsim.NewSearch([]byte(player.Mark), nil); err != nil {
		return err
	}
	c := netsim.Config{
		Seed: w.seed.Named("network").Seed(),
		Link: w.local.linkFaults(&scenario.Network{}),
		Taps: []netsim.Tap{w.wiretap},
	}
	if c.Link.Latency.Max == 0 { // A host must not take longer to reach itself than to reach others.
		c.Loopback.Latency = c.Link.Latency
	}
	if w.mayPause {
		c.Backlog = pausedBacklog
	}
	if w.net, err = netsim.New(c); err != nil {
		return err
	}
	if err := w.startRemotes(); err != nil {
		return err
	}
	return w.local.startCluster(w.file.NodeNames())
}

func (simulatedNetwork) addHost(m *member, host string) { m.host = m.w.net.Host(host) }
func (simulatedNetwork) gossipAddress(m *member) string { return m.host.Address(m.port(GossipPort)) }
func (simulatedNetwork) client(m *member) player.Node   { return m }
func (simulatedNetwork) beginSteps()                    {}
func (simulatedNetwork) crash(m *member)                { m.host.Crash() }
func (simulatedNetwork) pause(m *member) func()         { return m.host.Isolate().Heal }

func (n simulatedNetwork) connect(c *node.Config, inc *incarnation) error {
	m := inc.m
	m.host.Restart()
	inc.configureReplica(c)
	raft, raftErr := m.host.Listen(m.port(RaftPort))
	streams, streamsErr := m.host.Listen(m.port(GossipPort))
	packets, packetsErr := m.host.ListenPacket(m.port(GossipPort))
	c.Raft = node.RaftNetwork{Address: m.raftAddress(), Listener: raft, Dial: m.host.Dial}
	c.Gossip = node.GossipNetwork{Address: n.gossipAddress(m), RoundTrip: m.host.MaxRoundTrip}
	kept := m.host.KeptConnections(m.port(GossipPort))
	c.Gossip.Network = inc.gated(gossip.Network{
		Listener:   streams,
		Packets:    packets,
		Dial:       m.host.DialPooled,
		Kept:       kept,
		Disconnect: kept.Disconnect,
		OnBreak:    kept.OnBreak,
	})
	var remoteErr, httpErr error
	c.Remote, remoteErr = m.remoteNetwork()
	if m.w.options.HTTP {
		c.HTTP.Address = m.host.Address(m.port(httpPort))
		c.HTTP.Listener, httpErr = m.host.Listen(m.port(httpPort))
	}
	if err := errors.Join(raftErr, streamsErr, packetsErr, remoteErr, httpErr); err != nil {
		m.host.Crash() // This closes the listeners that did open.
		return fmt.Errorf("ports of %s: %w", m.name, err)
	}
	return nil
}

// close closes the network. It then sleeps until the goroutines that the gossip library leaves
// behind have ended, since the simulation reports any remaining goroutine as a leak.
func (simulatedNetwork) close(w *world) error {
	if w.net == nil {
		return nil
	}
	defer time.Sleep(gossip.Timings{}.Linger())
	return w.net.Close()
}

// port returns the current number of one of a simulated node's ports, given its initial number. All
// ports shift each time that the node restarts at a new address.
func (m *member) port(base int) int {
	port := base + int(m.addressChanges.Load())*portStep
	// Skip the port of the listener for remote clusters, which keeps its number at every restart.
	if port == remotePort && len(m.w.remotes) > 0 {
		return port + 1
	}
	return port
}

func (m *member) raftAddress() string { return m.host.Address(m.port(RaftPort)) }

// noNetwork implements [network] for nodes that exchange no messages. They get their cluster states
// from a shared log in memory, world.log, and clients call them directly. Crashes and network
// faults are not supported.
type noNetwork struct{ simulatedNetwork }

func (noNetwork) build(w *world) error {
	w.local.addMembers([]string{"m1"})
	if err := w.local.startMembers(); err != nil {
		return err
	}
	return w.local.populateWhenReady()
}

func (noNetwork) addHost(m *member, _ string) {
	m.roles = []cluster.Role{cluster.Manager, cluster.Data}
}

// connect makes the node get its cluster states from the log in memory, instead of running raft and
// gossip.
//
// The invariant principal_stays fails if a user's name is sent to another node, which a single node
// never does. So if the file expects that failure, the invariant also inspects the shard requests
// that the node sends to itself.
func (noNetwork) connect(c *node.Config, inc *incarnation) error {
	w := inc.m.w
	c.Alone = w.log
	c.WitnessLocal = w.record.enabled() && slices.Contains(w.file.Breaks[w.file.Profile], scenario.PrincipalStays)
	return nil
}
