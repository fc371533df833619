// Package reports has plugins with bugs. A test finds a line by the comment at its end.
package reports

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/wlm"
)

// forgetful keeps the permit of a search that was cancelled while it waited.
type forgetful struct {
	polls bool
	slots chan struct{}
}

func (l *forgetful) Acquire(ctx context.Context, _ wlm.Bucket, _ int) (release func(), ok bool) {
	l.take()              // calls take
	if ctx.Err() != nil { // loses the permit
		return nil, false
	}
	return func() { <-l.slots }, true
}

func (l *forgetful) take() {
	for l.polls {
		select {
		case l.slots <- struct{}{}:
			return
		default:
			time.Sleep(10 * time.Millisecond) // polls
		}
	}
	l.slots <- struct{}{} // blocks
}

// delegating has a goroutine of its own that counts the permits, and grants one too many.
type delegating struct {
	requests chan int
	replies  chan bool
	releases chan struct{}
}

func (l *delegating) serve(ctx context.Context) {
	for held := 0; ; {
		select {
		case limit := <-l.requests:
			ok := held <= limit
			if ok {
				held++
			}
			l.replies <- ok // replies
		case <-l.releases:
			held--
		case <-ctx.Done():
			return
		}
	}
}

func (l *delegating) Acquire(_ context.Context, _ wlm.Bucket, limit int) (release func(), ok bool) {
	l.requests <- limit // requests
	return func() { l.releases <- struct{}{} }, <-l.replies
}

// racy checks its count, and then raises it.
type racy struct{ held atomic.Int64 }

func (l *racy) Acquire(_ context.Context, _ wlm.Bucket, limit int) (release func(), ok bool) {
	if l.held.Load() >= int64(limit) { // checks
		return nil, false
	}
	l.held.Add(1) // acts
	return func() { l.held.Add(-1) }, true
}

// uninitialized has no counter, and panics on release.
type uninitialized struct{ releases *atomic.Int64 }

func (l *uninitialized) Acquire(context.Context, wlm.Bucket, int) (release func(), ok bool) {
	return sync.OnceFunc(func() {
		l.releases.Add(1) // panics in the standard library
	}), true
}

// readsNoState is a listener that panics when a group named "late" is created.
func readsNoState(_, next *cluster.State) error {
	if next.GroupNamed("late") != nil {
		var remembered *cluster.State
		remembered.GroupNamed("late") // panics in wlmsim
	}
	return nil
}
