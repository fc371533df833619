package members

import (
	"context"
	"errors"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/replica"
)

// Remover is the leader's half of a leave. It removes the member from the cluster state at once, but leaves raft's
// configuration to the goroutine that runs the rounds. A vote that was decided just before the leave is thus
// committed first, and none can follow.
type Remover struct {
	ctx     context.Context // ctx ends when the node closes.
	raft    Raft
	gossip  Gossip
	pending chan Removal
}

// Removal is a leaving member that waits for [Remover.Finish].
type Removal struct {
	name    string
	outcome chan error // outcome has a capacity of 1.
}

// maxQueuedRemovals is how many members can leave at once without waiting for a round beyond their deadline.
const maxQueuedRemovals = 16

// NewRemover returns a remover that works until ctx ends.
func NewRemover(ctx context.Context, r Raft, g Gossip) *Remover {
	return &Remover{ctx: ctx, raft: r, gossip: g, pending: make(chan Removal, maxQueuedRemovals)}
}

// Remove removes a leaving member from the cluster state and from raft. It fails with [replica.ErrNotLeader] on a
// follower, and with [replica.ErrClosed] if the node closes.
//
// It returns false, and the member asks again, for as long as gossip on this node shows it as active. If it
// were removed before that, [Manager.Reconcile] would add it again.
func (r *Remover) Remove(ctx context.Context, name string) (removed bool, err error) {
	if !r.raft.IsLeader() {
		return false, replica.ErrNotLeader
	}
	if Active(Named(r.gossip, name)) {
		return false, nil
	}
	err = r.removeFromState(ctx, name)
	if err == nil {
		err = r.removeFromRaft(ctx, name)
	}
	if errors.Is(err, errMemberChanged) {
		return false, nil
	}
	return err == nil, err
}

// removeFromState proposes the removal even if this node's state lacks the member, whose entry may not be applied yet.
func (r *Remover) removeFromState(ctx context.Context, name string) error {
	_, err := r.raft.ProposeIf(ctx, &cluster.RemoveNode{Name: name}, func(*cluster.State) error {
		if Active(Named(r.gossip, name)) {
			return errMemberChanged
		}
		return nil
	})
	if cluster.KindOf(err) == cluster.ResourceNotFound {
		return nil
	}
	return err
}

// removeFromRaft queues a removal, and waits for its outcome. The end of ctx ends only that wait,
// because the member is gone from the cluster state already.
func (r *Remover) removeFromRaft(ctx context.Context, name string) error {
	request := Removal{name: name, outcome: make(chan error, 1)}
	select {
	case r.pending <- request:
	case <-r.ctx.Done():
		return replica.ErrClosed
	}
	select {
	case err := <-request.outcome:
		return err
	case <-ctx.Done():
		return ctx.Err()
	case <-r.ctx.Done():
		return replica.ErrClosed
	}
}

// Pending delivers the members that [Remover.Remove] has removed from the cluster state, but not yet from raft.
func (r *Remover) Pending() <-chan Removal { return r.pending }

// Finish removes a leaving member from raft's configuration, and lets its call of Remove return.
func (r *Remover) Finish(removal Removal) { removal.outcome <- r.removeServer(removal.name) }

func (r *Remover) removeServer(name string) error {
	servers, err := r.raft.Servers()
	if err != nil {
		return err
	}
	if Active(Named(r.gossip, name)) {
		return errMemberChanged
	}
	server, found := findServer(servers, name)
	if !found {
		return nil
	}
	return r.raft.Remove(r.ctx, server)
}
