package node

import (
	"context"
	"time"
)

// retryInterval is the backoff in the node's retry loops. Most of them also retry as soon as Node.changed
// fires. They still need the timer, because the cause of a failure can go away without firing that signal.
const retryInterval = 100 * time.Millisecond

// await blocks until changed is closed or d has passed, and then returns nil. With a nil channel it
// only sleeps. It fails if ctx ends or the node closes first.
func (n *Node) await(ctx context.Context, d time.Duration, changed <-chan struct{}) error {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-changed:
		return nil
	case <-timer.C:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	case <-n.ctx.Done():
		return errClosed
	}
}
