package coordinator

import "context"

// OutlivesClient reports whether the search keeps running, with its permit, after its client has disconnected. That
// is so for a count and for a later page of a scroll, since OpenSearch watches the connection only for _search and
// _msearch. A search that another cluster has sent has no client here.
func (r *Request) OutlivesClient() bool { return (r.Count || r.ScrollID != "") && r.Alias == "" }

// isOrphan reports whether this is a nested search whose task has no parent. OpenSearch makes the outer search the
// parent only in order to exempt the nested search from the throttle. Without a parent, no cancellation of the outer
// search reaches the nested search, and the outer search waits for it.
func (s *search) isOrphan() bool {
	return s.parent != nil && !s.coordinator.config.Throttle.ExemptsChildOf(&s.parent.permit)
}

// detachLocked returns a context that does not end with ctx, if the search must outlive its caller. Otherwise it
// returns ctx.
func (c *Coordinator) detachLocked(ctx context.Context, s *search) context.Context {
	outlivesCaller := s.request.OutlivesClient() || s.isOrphan()
	if !outlivesCaller || c.cancelsAbandoned {
		return ctx
	}
	s.detachedFrom = ctx
	return context.WithoutCancel(ctx)
}

// CancelAbandoned makes every search end with the context of its caller, from now on. That includes the running
// searches that would outlive their callers. A node calls it when it leaves, and a simulation when it gives up on
// requests that take too long.
func (c *Coordinator) CancelAbandoned() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.cancelsAbandoned = true
	for e := c.running.Front(); e != nil; e = e.Next() {
		if s := e.Value.(*search); s.detachedFrom != nil {
			context.AfterFunc(s.detachedFrom, func() { s.cancel(context.Cause(s.detachedFrom)) })
		}
	}
}
