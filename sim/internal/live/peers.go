package live

import (
	"log/slog"
	"maps"
	"slices"
	"sync/atomic"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/gossip"
	"github.com/wlmsim/wlmsim/sim/node"
)

// peerWriter keeps the gossip addresses of the other members in a node's data directory.
type peerWriter struct {
	dir  string
	self identity // the identity as it was last stored
	log  *slog.Logger
	node atomic.Pointer[node.Node] // nil until the node has started
}

// update stores the peers if they have changed. At the node's first start, it also stores [identity.Started]. It
// must not be called concurrently.
func (w *peerWriter) update(members []gossip.Member) {
	var state *cluster.State
	if n := w.node.Load(); n != nil && n.CaughtUp() {
		state = n.State()
	}
	next := w.self.withPeers(members, state)
	if w.self.Started && maps.Equal(next.Members, w.self.Members) && slices.Equal(next.Peers, w.self.Peers) {
		return
	}
	next.Started = true
	if err := next.save(w.dir); err != nil {
		w.log.Warn("cannot write the member list to the data directory", "directory", w.dir, "error", err)
		return
	}
	w.self = next
}

// withPeers returns the identity with its peers updated from members, which is gossip's view of the
// cluster. A peer that is missing from that view keeps its address until it has left the cluster.
// Only an up-to-date cluster state can show that, so state must be nil until the node has caught
// up.
func (i identity) withPeers(members []gossip.Member, state *cluster.State) identity {
	known := slices.Collect(maps.Values(i.Members))
	isKnown := func(address string) bool { return slices.Contains(known, address) }
	unnamed := slices.DeleteFunc(slices.Clone(i.Peers), isKnown)
	named := map[string]string{}
	for name, address := range i.Members {
		if state == nil || state.Node(name) != nil {
			named[name] = address
		}
	}
	for _, m := range members {
		named[m.Name] = m.Address
		if m.Name == i.Name || len(m.Roles) == 0 { // a member without roles is leaving
			delete(named, m.Name)
		}
	}
	lacksAddress := func(n *cluster.Node) bool { return n.Name != i.Name && named[n.Name] == "" }
	if state != nil && !slices.ContainsFunc(state.Nodes(), lacksAddress) {
		unnamed = nil
	}
	if len(named) > 0 {
		i.Join = nil
	}
	i.Members, i.Peers = named, slices.AppendSeq(unnamed, maps.Values(named))
	slices.Sort(i.Peers)
	i.Peers = slices.Compact(i.Peers)
	return i
}
