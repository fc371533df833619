package gossip

import (
	"time"

	"github.com/hashicorp/memberlist"
)

// SetCluster replaces the cluster ID of Config.Self, once: a node never changes its cluster, so later IDs are ignored.
// It returns when memberlist announces the ID, and does not wait until the other members have received it.
func (g *Gossip) SetCluster(id string) {
	if id == g.cfg.Self.Cluster { // the caller may have read it before a concurrent call set another
		return
	}
	g.mu.Lock()
	first, running := g.own.Cluster == g.cfg.Self.Cluster, g.ended == nil
	if first {
		g.own.Cluster = id
	}
	g.mu.Unlock()
	if !first {
		<-g.announced.Done()
		return
	}
	if running {
		g.announceSelf()
	}
	g.markAnnounced()
}

func (g *Gossip) clusterChanged() bool { return g.announced.Err() != nil }

// exchange exchanges views with the node at an address. That node has seen the old cluster ID if it changed meanwhile,
// and may have rejected this node for it, so the exchange is repeated then.
func (g *Gossip) exchange(address string) error {
	changedBefore := g.clusterChanged()
	_, err := g.list.Join([]string{address})
	if !changedBefore && g.clusterChanged() {
		_, err = g.list.Join([]string{address})
	}
	return err
}

// NotifyMerge is called on both sides of a join with the view of the other side. memberlist holds no lock.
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

// clusterWait is how long an incoming stream waits under Config.AwaitCluster. Nodes that start together join within
// it, and so learn of each other without a round of gossip.
const clusterWait = 250 * time.Millisecond

// mayAccept reports whether an incoming stream may be read; see Config.AwaitCluster.
func (g *Gossip) mayAccept() bool {
	if g.cfg.AwaitCluster && !g.clusterChanged() {
		select {
		case <-g.announced.Done():
		case <-time.After(clusterWait):
		case <-g.ctx.Done():
		}
	}
	return !g.cfg.AwaitCluster || g.clusterChanged()
}
