package node

import (
	"context"
	"time"

	"github.com/wlmsim/wlmsim/cluster"
)

const (
	committedTimeout = 5 * time.Second // This bounds the wait for a leader that has gone silent.
	committedPoll    = 5 * time.Millisecond
)

// committedState returns a cluster state with everything that the leader had committed before the call.
// It reads the replica, so a lagging applier does not delay it. If no leader responds, it returns what
// the replica has.
func (n *Node) committedState(ctx context.Context) *cluster.State {
	if n.Leader() == "" {
		return n.replica.State()
	}
	ctx, cancel := context.WithTimeout(ctx, committedTimeout)
	defer cancel()
	version, err := askLeader(ctx, n, methodCommit, struct{}{})
	for err == nil && n.replica.State().Version() < version {
		err = n.await(ctx, committedPoll, nil)
	}
	return n.replica.State()
}
