package node

import (
	"slices"
	"sync/atomic"

	"github.com/wlmsim/wlmsim/cluster/gossip"
	"github.com/wlmsim/wlmsim/internal/preempt"
)

// View is the leader and the members that OpenSearch would have in a node's applied cluster state.
type View struct {
	Leader string // Leader is "" if there is none.
	// Members is sorted by name, and must not be changed. A member is Alive unless it has been removed.
	Members []gossip.Member
}

// has reports whether a node is a member that has not been removed.
func (v View) has(name string) bool {
	return slices.ContainsFunc(v.Members, func(m gossip.Member) bool { return m.Name == name && m.Alive })
}

// appliedView keeps a node's [View] from changing while OpenSearch's could not. There, the leader and the members
// are part of the cluster state. Here they come from raft and gossip, which go on while the applier is stuck,
// and gossip also goes on without a leader.
type appliedView struct {
	delivered atomic.Uint64        // delivered is the last version that was handed to the applier.
	last      atomic.Pointer[View] // last is nil until the node has seen a live leader.
}

// AppliedView returns the leader and the members as of the node's applied cluster state. While the applier lags, they
// are those of the last version that it has published. Without a live leader, nobody joins and nobody is removed.
func (n *Node) AppliedView() View {
	return preempt.Unpreempted(func() View {
		if last := n.view.last.Load(); last != nil && n.applierLags() {
			return *last
		}
		view, _ := n.currentView()
		return view
	})
}

// currentView returns the view of an applier that does not lag, and whether a live leader vouches for its members.
func (n *Node) currentView() (view View, led bool) {
	view = View{Leader: n.Leader(), Members: n.gossip.Members()}
	led = view.has(view.Leader)
	if last := n.view.last.Load(); last != nil && !led {
		view.Members = last.Members
	}
	return view, led
}

func (n *Node) applierLags() bool {
	return preempt.Unpreempted(n.applier.Applied) < n.view.delivered.Load()
}

// saveView saves the current view for the time when the applier lags, or the leader is lost.
func (n *Node) saveView() {
	preempt.Unpreempted(func() bool {
		view, led := n.currentView()
		if led || n.view.last.Load() != nil {
			n.view.last.Store(&view)
		}
		return led
	})
}

// saveViewAfterLag is called after each applied version. It saves the changes of the members that came while the
// applier lagged. Losing the leader would otherwise undo them.
func (n *Node) saveViewAfterLag() {
	if n.config.Alone != nil { // Such a node has no gossip, so its members do not change.
		return
	}
	if n.CaughtUp() && !n.applierLags() { // Gossip may not have started before the node catches up.
		n.saveView()
	}
}
