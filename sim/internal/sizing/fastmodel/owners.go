package fastmodel

import (
	"context"
	"iter"
	"time"

	"github.com/wlmsim/wlmsim/internal/dispatch"
	"github.com/wlmsim/wlmsim/wlm"
)

// owners implements [wlm.Owners] for one node. Under a shared_limit, the permits of each bucket (a user,
// a role or a whole group) are counted by one node of the cluster, the bucket's owner. This type carries
// a node's requests for permits to those owners.
type owners struct{ *node }

// runCoroutine runs f, which may call m.sleep to wait for simulated time to pass.
//
// The real throttle blocks while it requests a shared permit, but the event loop must never block.
// So m.sleep suspends f and returns control to the loop, and a later event resumes f. Only one of
// the two runs at any moment, so they need no lock.
func (m *model) runCoroutine(f func()) {
	var sleep func(time.Duration) bool
	// The stop function of iter.Pull is not needed, because f runs to its end unless the whole
	// simulation is cancelled.
	next, _ := iter.Pull(func(yield func(time.Duration) bool) {
		sleep, m.sleep = yield, yield
		f()
	})
	var resume eventFunc
	resume = func() {
		m.sleep = sleep // Another coroutine may have set m.sleep while this one was suspended.
		if d, sleeps := next(); sleeps {
			m.after(d, resume)
		}
	}
	resume()
}

// Acquire requests a shared permit from the node that owns the bucket, and sleeps for the round trip.
// If that exceeds [dispatch.OwnerTimeout], Acquire fails. The owner may still grant the permit, which
// is then released as soon as the late response arrives.
func (o owners) Acquire(_ context.Context, owner string, r wlm.SharedRequest) (answer wlm.SharedAnswer, err error) {
	o.sharedRequests++
	to := o.nodes[owner]
	if to == o.node {
		return to.throttle.Grant(r, time.Time{}), nil
	}
	there, back := o.latency(o.node, to), o.latency(to, o.node)
	timesOut := there+back > dispatch.OwnerTimeout
	o.after(there, eventFunc(func() {
		answer = to.throttle.Grant(r, time.Time{})
		if timesOut && answer.Granted {
			o.after(back, eventFunc(func() { o.Release(owner, r) }))
		}
	}))
	o.sleep(min(there+back, dispatch.OwnerTimeout))
	if timesOut {
		return wlm.SharedAnswer{}, context.DeadlineExceeded
	}
	return answer, nil
}

// Release returns a shared permit to the node that owns the bucket. It does not wait for the message
// to arrive, and until it does, the owner counts the permit as held.
func (o owners) Release(owner string, r wlm.SharedRequest) {
	to := o.nodes[owner]
	if to == o.node {
		to.throttle.Return(r)
		return
	}
	o.after(o.latency(o.node, to), eventFunc(func() { to.throttle.Return(r) }))
}
