package control

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"golang.org/x/sync/semaphore"
)

// leaderPatience bounds an update's wait for a leader that it can be sent to. It allows for the slowest failure
// detection and several elections. With the default publish timeout added, it is shorter than the timeout of
// wlmsim ctl.
const leaderPatience = 80 * time.Second

// waiters are the updates that could not be sent at once. They take turns, so that they reach the next leader in the
// order of their arrival, and ahead of any later update.
type waiters struct {
	count atomic.Int64
	turn  *semaphore.Weighted
}

// SendUpdate calls send with the node that should get an update for which the user has named no node, and with the
// status from which it was chosen. That is never a node that a fault has paused or cut off. Such a node would keep
// the update until the heal, and then let it replace the updates that were acknowledged meanwhile.
//
// If the leader is such a node, SendUpdate waits until the fault has ended or another node leads. It returns an error
// without calling send if ctx ends first, or after [leaderPatience].
func (c *Controller) SendUpdate(ctx context.Context, send func(*NodeStatus, *Status) error) error {
	// With a ctx that has ended, the nodes would seem unresponsive.
	status := c.Status(context.WithoutCancel(ctx))
	if status.hidesLeader() || c.waiters.count.Load() > 0 {
		c.waiters.count.Add(1)
		defer c.waiters.count.Add(-1)
		ctx, cancel := context.WithTimeout(ctx, leaderPatience)
		defer cancel()
		if err := c.waiters.turn.Acquire(ctx, 1); err != nil {
			return errors.New("nothing was changed, because an earlier update is still waiting for the cluster: heal your faults")
		}
		defer c.waiters.turn.Release(1)
		var err error
		if status, err = c.awaitLeader(ctx); err != nil {
			return err
		}
	}

	node := status.DefaultNode()
	if node == nil {
		return errors.New("no node is ready")
	}
	return send(node, status)
}

// awaitLeader returns the first status in which no fault hides the leader.
func (c *Controller) awaitLeader(ctx context.Context) (*Status, error) {
	for {
		status := c.Status(context.WithoutCancel(ctx))
		if !status.hidesLeader() && ctx.Err() == nil {
			return status, nil
		}
		if !c.sleep(ctx, pollInterval/4) {
			why := cmp.Or(status.Quorum, fmt.Sprintf("The leader %s is paused or cut off.", status.Leader))
			return nil, fmt.Errorf("nothing was changed, because no leader could take the update within %v. %s Heal the cluster first",
				leaderPatience, why)
		}
	}
}

// hidesLeader reports whether the leader is paused or cut off. While there is no leader, any node that is paused or
// cut off counts, since the others may still take it for the leader, and forward an update to it.
func (s *Status) hidesLeader() bool {
	if n := s.DefaultNode(); s.Leader != "" && n != nil {
		return n.IsIsolated()
	}
	return slices.ContainsFunc(s.Nodes, NodeStatus.IsIsolated)
}

// IsIsolated reports whether the node is paused or cut off.
func (n NodeStatus) IsIsolated() bool { return n.State == Paused || n.CutOff }
