package live

import (
	"crypto/tls"
	"path/filepath"
	"slices"

	"github.com/wlmsim/wlmsim/cluster/gossip"
	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/cluster/replica"
	"github.com/wlmsim/wlmsim/coordinator/rest"
	"github.com/wlmsim/wlmsim/datanode"
	"github.com/wlmsim/wlmsim/sim/internal/live/control"
	"github.com/wlmsim/wlmsim/sim/internal/live/livenet"
	"github.com/wlmsim/wlmsim/sim/node"
)

// nodeConfig returns the node's configuration, without its networks and callbacks.
func (o NodeOptions) nodeConfig(self identity, seed uint64) node.Config {
	return node.Config{
		Name:             o.Name,
		ID:               self.ID,
		Roles:            o.Roles,
		Switches:         o.Profile.Switches,
		Profile:          control.ProfileName(o.Profile),
		Store:            replica.Bolt(filepath.Join(o.DataDir, "raft")),
		Settings:         o.Settings,
		Seeds:            slices.Concat(o.Join, self.Join, self.Peers),
		Seed:             seed,
		SecretContextIDs: true,
		DataNode:         datanode.Config{Processors: o.Processors, Workers: o.Workers, Queue: o.Queue, Seed: seed},
		REST:             o.REST,
		Holds:            o.REST.AllowHolds,
		Log:              o.Log,
		Found:            o.NewCluster,
		Timings:          o.Timings,
		FailureDetection: o.FailureDetection,
	}
}

// addNetworks configures the Raft, gossip, HTTP and cross-cluster traffic of c to use the sockets s. It returns
// the host that injects faults into them, or nil unless faults are allowed.
func (o NodeOptions) addNetworks(c *node.Config, s *sockets, raftTLS, httpTLS *tls.Config) *livenet.Host {
	if o.Observer != nil {
		s.http = o.Observer.Listener(o.Name, s.http)
	}
	if o.HTTPBarrier != nil {
		s.http = o.HTTPBarrier.Listener(s.http)
	}
	host, dial := s.withFaults(o.Links)
	remotes := newRemoteLinks(o.Security, o.resolver, raftTLS, s.gossip.Addr(), dial)
	streams := newSessions(s.gossip, dial, remotes.divert, o.FailureDetection, o.Log)

	c.Remote = node.RemoteNetwork{Listener: remotes, Dial: remotes.dialRemote, Check: remotes.check}
	c.Raft = node.RaftNetwork{
		Address:  s.addresses.Raft,
		Listener: withinTLS(s.raft, raftTLS),
		Dial:     dial.withinTLS(raftTLS),
	}
	c.Gossip = node.GossipNetwork{
		Address: s.addresses.Gossip, Key: o.Security.GossipKey,
		Network: gossip.Network{
			Listener: streams, Packets: s.packets, Dial: streams.Dial,
			Kept: streams, Disconnect: streams.Disconnect, OnBreak: streams.OnBreak,
			Resolve: o.resolveSeed,
		},
	}
	c.HTTP = node.HTTPNetwork{
		Address:  s.addresses.HTTP,
		Listener: withinTLS(o.REST.Breaker.Listener(s.http), httpTLS),
	}

	if host != nil {
		c.Holds = true
		c.Gossip.RoundTrip = host.MaxRoundTrip
		c.Hooks = []probe.Hook{probe.HookFunc(func(probe.Event) { host.AwaitResumed() })}
		c.AwaitResumed = host.AwaitResumed
	}
	return host
}

// addCallbacks sets the callbacks in c through which the node reports to n. They record the decisions of its
// failure detection, the changes of the workload management mode, the metrics of its requests, and the error
// that stops it.
func (n *Node) addCallbacks(c *node.Config, o NodeOptions) {
	if o.FailureDetection != node.DetectOpenSearch {
		c.OnVerdict = n.verdicts.Add
	}

	c.OnCommit = n.modeChanges.Add
	c.Front = n.meter.Front
	if o.Observer != nil {
		c.Front = func(c rest.Cluster, s rest.Searcher) (rest.Cluster, rest.Searcher) {
			return n.meter.Front(o.Observer.Front(o.Name, c, s))
		}
	}

	c.OnStop = func(err error) {
		select {
		case n.failed <- err:
		default: // only the first error is reported
		}
	}
}
