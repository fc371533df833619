package node

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/wlmsim/wlmsim/internal/dispatch"
	"github.com/wlmsim/wlmsim/wlm"
)

// OpenSearch's times for shared limits.
const (
	sharedTimeout = 30 * time.Second // of a request for a permit, and of a release
	checkTimeout  = 5 * time.Second  // of a question about old permits
	checkAgain    = 30 * time.Second // after a coordinator did not answer it, and between two looks for old ones
	maxChecked    = 1024             // permits in one question
)

// owners implements [wlm.Owners] by messages.
type owners struct{ n *Node }

// Acquire implements [wlm.Owners].
func (o owners) Acquire(ctx context.Context, owner string, r wlm.SharedRequest) (wlm.SharedAnswer, error) {
	if owner == o.n.config.Name {
		return o.n.throttle.Grant(r, time.Now()), nil
	}
	o.n.config.Witness.Sending(r.Search, owner, r)
	type result struct {
		answer wlm.SharedAnswer
		err    error
	}
	waiting, stop := context.WithTimeout(ctx, dispatch.OwnerTimeout)
	defer stop()
	results := make(chan result)
	o.n.work.Go(func() {
		ctx, stop := context.WithTimeout(o.n.ctx, sharedTimeout)
		defer stop()
		o.n.report(r.Node, owner, r.Search, Sent)
		answer, err := ask(ctx, o.n, owner, methodGrant, r)
		o.n.reportAnswer(owner, r.Search, err)
		select {
		case results <- result{answer, err}:
		case <-waiting.Done():
			if answer.Granted {
				o.Release(owner, r)
			}
		}
	})
	select {
	case got := <-results:
		return got.answer, got.err
	case <-waiting.Done():
		return wlm.SharedAnswer{}, context.Cause(waiting)
	}
}

// Release implements [wlm.Owners].
func (o owners) Release(owner string, r wlm.SharedRequest) {
	if owner == o.n.config.Name {
		o.n.throttle.Return(r)
		return
	}
	o.n.work.Go(func() {
		ctx, stop := context.WithTimeout(o.n.ctx, sharedTimeout)
		defer stop()
		if _, err := ask(ctx, o.n, owner, methodReturn, r); err != nil {
			o.n.log.Debug("could not release a shared permit", "owner", owner, "permit", r.Permit, "error", err)
		}
	})
}

// checkShared asks coordinators about the old permits that this node has granted to them.
func (n *Node) checkShared() {
	for n.await(n.ctx, checkAgain, nil) == nil {
		byNode := map[string][]wlm.SharedRequest{}
		for _, r := range n.throttle.Old(time.Now()) {
			byNode[r.Node] = append(byNode[r.Node], r)
		}
		for _, name := range slices.Sorted(maps.Keys(byNode)) {
			n.checkPermits(name, byNode[name])
		}
	}
}

// checkPermits asks a coordinator which of its permits it still uses, and takes back the
// others.
func (n *Node) checkPermits(coordinator string, old []wlm.SharedRequest) {
	for some := range slices.Chunk(old, maxChecked) {
		ids := make([]string, len(some))
		for i, r := range some {
			ids[i] = r.Permit
		}
		ctx, stop := context.WithTimeout(n.ctx, checkTimeout)
		used, err := ask(ctx, n, coordinator, methodInUse, ids)
		stop()
		for i, r := range some {
			switch {
			case err != nil || len(used) != len(ids):
				n.throttle.Keep(r, time.Now().Add(checkAgain))
			case used[i]:
				n.throttle.Keep(r, time.Now().Add(r.TTL))
			default:
				n.throttle.Return(r)
			}
		}
	}
}
