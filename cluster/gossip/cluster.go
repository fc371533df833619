package gossip

import (
	"cmp"
	"errors"
	"time"

	"github.com/hashicorp/memberlist"
)

// SetCluster changes the cluster ID that this node announces, which is initially Config.Self.Cluster.
// Only the first new ID counts, since a node never changes its cluster. SetCluster returns when
// memberlist announces the ID, and does not wait until the other members have received it.
func (g *Gossip) SetCluster(id string) {
	// Ignore the ID that the node started with, so that it does not count as the one allowed change. A
	// caller may pass that ID if it read it just before a concurrent call replaced it.
	if id == g.cfg.Self.Cluster {
		return
	}
	g.mu.Lock()
	first := g.own.Cluster == g.cfg.Self.Cluster
	running := g.endReason == nil
	if first {
		g.own.Cluster = id
	}
	g.mu.Unlock()
	if !first {
		<-g.clusterAnnounced.Done()
		return
	}
	if running {
		g.announceSelf()
	}
	g.markAnnounced()
}

func (g *Gossip) clusterChanged() bool { return g.clusterAnnounced.Err() != nil }

// exchangeViews exchanges member lists with the node at an address. If this node's cluster ID changed during the
// exchange, the other node has seen the old ID and may have rejected it, so the exchange is repeated.
func (g *Gossip) exchangeViews(address string) error {
	changedBefore := g.clusterChanged()
	_, err := g.list.Join([]string{address})
	if !changedBefore && g.clusterChanged() {
		_, err = g.list.Join([]string{address})
	}
	// memberlist wraps even a single error in a list, which prints as several lines.
	return cmp.Or(errors.Unwrap(err), err)
}

// NotifyMerge is called on both sides of a join with the other side's member list. Unlike most callbacks
// it may block, since memberlist holds no lock during the call.
func (d delegate) NotifyMerge(nodes []*memberlist.Node) error {
	others := make([]Member, 0, len(nodes))
	for _, n := range nodes {
		if m, err := d.g.decoded.member(n); err == nil && n.Name != d.g.name {
			m.Alive = n.State == memberlist.StateAlive
			others = append(others, m)
		}
	}
	if d.g.cfg.OnMerge == nil || len(others) == 0 {
		return nil
	}
	return d.g.cfg.OnMerge(others)
}

// clusterWait is how long a node that has no cluster ID yet (see Config.AwaitCluster) holds an incoming
// stream while it waits for SetCluster. After that it closes the stream. Nodes that start together get
// their cluster ID within this time, so they can join each other directly instead of waiting for gossip.
const clusterWait = 250 * time.Millisecond

// mayAccept reports whether an incoming stream may be read. If Config.AwaitCluster is set, that requires
// the node to have its cluster ID from SetCluster, for which mayAccept waits up to clusterWait.
func (g *Gossip) mayAccept() bool {
	if g.cfg.AwaitCluster && !g.clusterChanged() {
		select {
		case <-g.clusterAnnounced.Done():
		case <-time.After(clusterWait):
		case <-g.ctx.Done():
		}
	}
	return !g.cfg.AwaitCluster || g.clusterChanged()
}
