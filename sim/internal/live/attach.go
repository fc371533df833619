package live

import (
	"github.com/wlmsim/wlmsim/cluster/gossip"
	"github.com/wlmsim/wlmsim/sim/internal/live/livenet"
	"github.com/wlmsim/wlmsim/sim/node"
)

// Attach opens a live node's sockets on loopback, and puts them into c, for a node that another
// package starts. All traffic passes through host, which injects faults into it. Raft and gossip
// reuse their previous addresses if those are free.
func Attach(c *node.Config, host *livenet.Host, previous Addresses) (Addresses, error) {
	o := NodeOptions{Raft: anyLoopbackPort}.withDefaults()
	s, err := listen(o, identity{Raft: previous.Raft, Gossip: previous.Gossip})
	if err != nil {
		return Addresses{}, err
	}
	s.putBehind(host)
	streams := newSessions(s.gossip, host.Dial, nil, c.FailureDetection, o.Log)
	c.Raft = node.RaftNetwork{Address: s.addresses.Raft, Listener: s.raft, Dial: host.Dial}
	c.Gossip = node.GossipNetwork{
		Address: s.addresses.Gossip,
		Network: gossip.Network{
			Listener: streams, Packets: s.packets, Dial: streams.Dial,
			Kept: streams, Disconnect: streams.Disconnect, OnBreak: streams.OnBreak,
		},
	}
	c.Gossip.RoundTrip = host.MaxRoundTrip
	c.HTTP = node.HTTPNetwork{Address: s.addresses.HTTP, Listener: s.http}
	return s.addresses, nil
}

func (s *sockets) putBehind(host *livenet.Host) {
	s.http = host.Listener(s.http)
	s.raft = host.Listener(s.raft)
	s.gossip = host.Listener(s.gossip)
	s.packets = host.Packets(s.packets)
}
