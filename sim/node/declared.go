package node

import (
	"context"
	"net"
	"slices"
	"time"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/replica"
)

// This file forms a new cluster from Config.Declared. DESIGN.md explains the steps.

// gatherTimeout bounds the founder's wait for the declared nodes. It is below raft's dial timeout.
const gatherTimeout = 5 * time.Second

// meetDeclared runs until this node's gossip has seen every declared node.
func (n *Node) meetDeclared() {
	if n.foundsWithDeclared() {
		n.gather()
	}
	if len(n.config.Declared) == 0 || n.Ready(n.ctx) != nil {
		return
	}
	for len(n.unseen()) > 0 {
		// The founder has seen the nodes in the state. Their broadcasts may have been dropped.
		if slices.ContainsFunc(n.unseen(), func(s replica.Server) bool { return n.State().Node(s.Name) != nil }) {
			_, _ = n.gossip.Join(n.ctx, n.config.Seeds) // the loop retries
		}
		if len(n.unseen()) > 0 && n.await(n.ctx, time.Second, nil) != nil {
			return
		}
	}
	n.gossip.DropBroadcasts()
}

// unseen returns the declared nodes that gossip does not know.
func (n *Node) unseen() []replica.Server {
	return slices.DeleteFunc(slices.Clone(n.config.Declared), func(s replica.Server) bool {
		_, known := n.gossip.Member(s.Name)
		return known
	})
}

// gather waits until all declared nodes have joined, or for gatherTimeout.
func (n *Node) gather() {
	defer close(n.gathered)
	for deadline := time.Now().Add(gatherTimeout); time.Now().Before(deadline); {
		changed := n.changed.next()
		if len(n.unseen()) == 0 || n.await(n.ctx, time.Until(deadline), changed) != nil {
			return
		}
	}
}

func (n *Node) foundsWithDeclared() bool { return n.config.Found && len(n.config.Declared) > 0 }

// dialRaft keeps the founder from dialing the declared nodes while they join. They would
// reject it for lack of the cluster ID, and raft would back off.
func (n *Node) dialRaft(ctx context.Context, address string) (net.Conn, error) {
	if n.foundsWithDeclared() && address != n.config.Raft.Address {
		if err := n.await(ctx, gatherTimeout, n.gathered); err != nil {
			return nil, err
		}
	}
	return n.config.Raft.Dial(ctx, address)
}

// putDeclared adds the declared nodes that have joined to the state of a new cluster, in one
// command. It leaves a member to manage unless raft lists it with the same ID and address.
func (n *Node) putDeclared(servers []replica.Server) error {
	if !n.foundsWithDeclared() || len(n.replica.State().Nodes()) > 0 {
		return nil
	}
	<-n.gathered
	var command cluster.PutNodes
	for _, s := range servers {
		if m, _ := n.gossip.Member(s.Name); m.Alive && !leaving(m) && m.ID == s.ID && m.Raft == s.Address {
			command.Nodes = append(command.Nodes, nodeOf(m))
		}
	}
	_, err := n.replica.Propose(n.ctx, &command)
	if err == nil {
		n.changed.fire()
	}
	return err
}
