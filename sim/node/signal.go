package node

import (
	"context"
	"sync"
	"time"
)

// signal wakes any number of goroutines when something has changed. To miss no change, call next first,
// then read the state, and only then wait on the channel.
type signal struct {
	mu sync.Mutex
	ch chan struct{}
}

func newSignal() *signal { return &signal{ch: make(chan struct{})} }

// next returns a channel that is closed at the next change.
func (s *signal) next() <-chan struct{} {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.ch
}

func (s *signal) fire() {
	s.mu.Lock()
	defer s.mu.Unlock()
	close(s.ch)
	s.ch = make(chan struct{})
}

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
