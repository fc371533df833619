package limitersuite

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/wlmsim/wlmsim/wlm"
)

// pick returns the oldest search in a phase on which no word has acted yet, or the newest if which is "last".
func (d *driver) pick(p phase, which string) (found *call) {
	for _, c := range d.calls {
		if !c.picked && c.phase() == p && (found == nil || which == "last") {
			found = c
		}
	}
	return found
}

func (d *driver) cancel(c *call) {
	if c != nil {
		c.picked = true
		go func() {
			c.cancelled = d.now()
			c.cancel()
		}()
	}
}

// search starts a search. It reads the published state, unless read is set.
func (d *driver) search(verb, group, user string, read *stateUpdate) {
	c := &call{number: len(d.calls) + 1, group: group, user: cmp.Or(user, usualUser), end: make(chan struct{})}
	c.sent = time.Since(d.began)
	if user == "new" {
		c.user = fmt.Sprint("dashboards-service-", c.number)
	}
	ctx, cancel := context.WithCancel(context.Background())
	switch verb {
	case "cancelled":
		c.cancelled = d.now()
		cancel()
	case "deadline":
		cancel()
		c.deadline = c.sent + deadlineAfter
		ctx, cancel = context.WithTimeout(context.Background(), deadlineAfter)
	}
	c.cancel = cancel
	d.calls = append(d.calls, c)

	limiter := d.limiter
	go func() {
		defer func() { c.done = true; cancel() }()
		c.read = cmp.Or(read, d.published.Load())
		c.bucket, c.limit = bucketOf(c.read.state, c.group, c.user)
		if c.limit == 0 {
			return
		}
		c.began = d.now()
		release, ok := d.acquire(ctx, limiter, c)
		c.granted, c.returned = ok, d.now()
		if !ok {
			return
		}
		if !d.draining.Load() {
			select {
			case <-c.end:
			case <-ctx.Done():
			}
		}
		if ctx.Err() != nil || d.now().at == c.returned.at { // Even a cancelled search takes time to end.
			time.Sleep(tick)
		}
		c.releasing = d.now()
		d.release(release)
		c.released = d.now()
	}()
	d.scheduler.NameSearch(c.String())
}

func withUser(ctx context.Context, user string) context.Context {
	if user == anonymous {
		return ctx
	}
	return wlm.WithPrincipal(ctx, wlm.Principal{User: user, Roles: []string{user}})
}

// acquire and release only call the limiter. Package interleave knows their names, and marks the steps inside them.
func (d *driver) acquire(ctx context.Context, limiter wlm.Limiter, c *call) (release func(), ok bool) {
	return limiter.Acquire(withUser(ctx, c.user), c.bucket, c.limit)
}

func (d *driver) release(release func()) {
	if release != nil {
		release()
	}
}
