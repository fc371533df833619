package netsim

import (
	"slices"
	"time"
)

// waiter is a blocked goroutine. Waiters and their timers are reused.
type waiter struct {
	ch    chan struct{}
	timer *time.Timer
}

// maxIdleWaiters bounds the waiters that are kept for reuse.
const maxIdleWaiters = 1024

// waiters are the goroutines that wait for the same change.
type waiters []*waiter

// wake wakes all waiters. They check the condition again.
func (l *waiters) wake() {
	for i, w := range *l {
		select {
		case w.ch <- struct{}{}:
		default: // it has been woken already
		}
		(*l)[i] = nil
	}
	*l = (*l)[:0]
}

// waitLocked releases the lock until the waiters are woken, the deadline passes or done
// is closed, and then locks again. The caller has to check what has changed. A zero
// deadline and a nil done mean no limit.
func (n *Network) waitLocked(l *waiters, deadline time.Time, done <-chan struct{}) {
	w := reused(&n.idle)
	if w.ch == nil {
		w.ch = make(chan struct{}, 1)
	}
	*l = append(*l, w)
	n.mu.Unlock()
	w.wait(deadline, done)
	n.mu.Lock()
	if i := slices.Index(*l, w); i >= 0 {
		*l = slices.Delete(*l, i, i+1)
	}
	select {
	case <-w.ch: // Discard a wake-up that came after the deadline or done, since w is reused.
	default:
	}
	if len(n.idle) < maxIdleWaiters {
		n.idle = append(n.idle, w)
	}
}

// reused removes the last value of a free list and returns it, or a zero value if the list is empty.
func reused[T any](free *[]*T) *T {
	last := len(*free) - 1
	if last < 0 {
		return new(T)
	}
	value := (*free)[last]
	*free = (*free)[:last]
	return value
}

func (w *waiter) wait(deadline time.Time, done <-chan struct{}) {
	if deadline.IsZero() && done == nil {
		<-w.ch
		return
	}
	var expired <-chan time.Time
	if !deadline.IsZero() {
		expired = w.arm(time.Until(deadline))
		defer w.timer.Stop() // The channel needs no draining: since Go 1.23, Stop leaves no old value in it.
	}
	select {
	case <-w.ch:
	case <-expired:
	case <-done:
	}
}

func (w *waiter) arm(d time.Duration) <-chan time.Time {
	if w.timer == nil {
		w.timer = time.NewTimer(d)
	} else {
		w.timer.Reset(d)
	}
	return w.timer.C
}

// noDeadline is a deadline that never passes.
var noDeadline time.Time

// passed reports whether a deadline has passed.
func passed(deadline time.Time) bool {
	return !deadline.IsZero() && !time.Now().Before(deadline)
}
