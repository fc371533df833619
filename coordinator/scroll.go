package coordinator

import (
	"context"
	"slices"
	"time"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/task"
	"github.com/wlmsim/wlmsim/cluster/wire"
)

// openScroll makes the search the first page of a new scroll. It allocates the scroll's ID,
// and changes the query request so that the data nodes open reader contexts under that ID.
func (s *search) openScroll(query *wire.SearchRequest) {
	r := &s.request
	s.contexts = &wire.Contexts{
		ID:          s.coordinator.newContextID(),
		Indices:     r.Index,
		Size:        r.Size,
		ServiceTime: r.ServiceTime,
		Service:     r.Service,
	}
	query.Phase, query.Context, query.KeepAlive = wire.OpenScroll, s.contexts.ID, r.Scroll
}

// resumeContexts sets s.contexts from the ID of the search's scroll or point in time. The next
// page of a scroll also inherits the size and service time of the first. An invalid ID sets
// s.contextsErr, which fails the search only after its admission.
func (s *search) resumeContexts() {
	r := &s.request
	switch {
	case r.ScrollID != "":
		s.contexts, s.contextsErr = parseScroll(r.ScrollID)
		if s.contextsErr == nil {
			r.From, r.Size, r.Count = 0, s.contexts.Size, false
			r.ServiceTime, r.Service = s.contexts.ServiceTime, s.contexts.Service
		}
	case r.PointID != "":
		s.contexts, s.contextsErr = parsePoint(r.PointID)
	}
}

func parseScroll(id string) (*wire.Contexts, error) {
	x, err := wire.ParseContexts(id)
	if err != nil || x.Point {
		return nil, cluster.Errorf(cluster.IllegalArgument, "Cannot parse scroll id")
	}
	return x, nil
}

func parsePoint(id string) (*wire.Contexts, error) {
	x, err := wire.ParseContexts(id)
	if err != nil || !x.Point {
		return nil, cluster.Errorf(cluster.IllegalArgument, "invalid id: [%s]", shorten(id))
	}
	return x, nil
}

// isScroll reports whether the search is a page of a scroll, including the first
// one.
func (s *search) isScroll() bool { return s.contexts != nil && !s.contexts.Point }

// contextRequest returns a request that makes a data node open, list or free reader contexts, which hold
// the per-shard state of a scroll or point in time.
func (s *search) contextRequest(phase wire.Phase, id wire.ContextID) wire.SearchRequest {
	return wire.SearchRequest{Search: s.name, Group: s.group, Phase: phase, Context: id, Timeout: contextsTimeout}
}

// freeOpened frees the reader contexts that the first page of a scroll has opened, after that page has
// failed. The client gets an error instead of the scroll ID, so it cannot free them itself.
func (s *search) freeOpened(ctx context.Context, calls []*shardCall) {
	if s.isScroll() && s.request.ScrollID == "" {
		opened, _ := collectResults(calls)
		s.freeAbandoned(ctx, placedShards(opened), s.contexts.ID)
	}
}

// freeCancelled frees reader contexts after a page of a scroll was cancelled. For the first page it
// frees all of them, since the client never gets the scroll ID. For a later page it frees those of the
// interrupted calls, and only if the search's task was cancelled: if this node merely closes, the client can
// continue its scroll on another node.
func (s *search) freeCancelled(ctx context.Context, calls []*shardCall) {
	if !s.isScroll() {
		return
	}
	if s.request.ScrollID != "" {
		if cluster.KindOf(context.Cause(ctx)) != task.Cancelled {
			return
		}
		calls = slices.DeleteFunc(slices.Clone(calls), func(call *shardCall) bool { return call.failure == nil })
	}
	s.freeAbandoned(ctx, requestedShards(calls), s.contexts.ID)
}

// requestedShards returns the shards of calls, whatever their outcome.
func requestedShards(calls []*shardCall) (shards []wire.PlacedShard) {
	for _, call := range calls {
		for _, shard := range call.request.Shards {
			shards = append(shards, wire.PlacedShard{Node: call.node, ShardID: shard})
		}
	}
	return shards
}

// freeCancelledTimeout limits how long a cancelled search waits for its reader contexts to be freed, in
// case a data node is unresponsive.
const freeCancelledTimeout = time.Second

// freeAbandoned frees reader contexts that the client can no longer use. It does so even if ctx has ended.
func (s *search) freeAbandoned(ctx context.Context, shards []wire.PlacedShard, id wire.ContextID) {
	if ctx.Err() != nil {
		var stop context.CancelFunc
		ctx, stop = context.WithTimeout(context.WithoutCancel(ctx), freeCancelledTimeout)
		defer stop()
		// A node that stops must not wait, or its clients would learn of a crash a second late.
		defer context.AfterFunc(s.coordinator.lifetime, stop)()
	}
	// An error is harmless: a reader context that is not freed expires after its keep-alive.
	_, _ = s.free(ctx, planOf(shards), wire.Free, id)
}

// free frees reader contexts on the nodes of a plan and returns their number. phase is
// [wire.Free] for the contexts of id, or [wire.FreeScrolls] for those of all scrolls. It fails
// only if ctx has ended.
func (s *search) free(ctx context.Context, p *plan, phase wire.Phase, id wire.ContextID) (freed int, err error) {
	calls, err := s.fanOut(ctx, p.calls(s.contextRequest(phase, id), 0), 0)
	for _, call := range calls {
		if call.failure == nil {
			freed += max(0, call.response.Freed)
		}
	}
	return freed, err
}

// contextsTimeout is the timeout of requests that open, list or free reader contexts without searching.
// A healthy data node responds to them at once.
const contextsTimeout = 10 * time.Second

// manageContexts runs do, which opens, lists or frees reader contexts, as a task with the given action.
// Unlike a search, it needs no permit and is not counted in [Coordinator.Outcomes].
func (c *Coordinator) manageContexts(
	ctx context.Context, action string, do func(ctx context.Context, s *search) error,
) error {
	s := c.newSearch(Request{})
	ctx, err := c.register(ctx, s)
	if err != nil {
		return err
	}
	defer c.unregister(s)
	ctx, s.task = c.config.Tasks.Begin(ctx, task.Spec{Action: action, Parent: task.From(ctx)})
	defer s.task.End()
	s.state = c.config.States.State()
	err = do(ctx, s)
	if ctx.Err() != nil {
		return errCancelled(ctx, s.name)
	}
	return err
}

// ClearScrolls closes the scrolls with the given IDs, or all scrolls of the cluster if ids is empty. It
// returns the number of reader contexts that it freed. If any ID is invalid, it frees none. On a node
// that does not respond, the reader contexts remain until their keep-alive expires.
func (c *Coordinator) ClearScrolls(ctx context.Context, ids []string) (freed int, err error) {
	scrolls := make([]*wire.Contexts, len(ids))
	for i, id := range ids {
		if scrolls[i], err = parseScroll(id); err != nil {
			return 0, err
		}
	}
	err = c.manageContexts(ctx, ActionClearScroll, func(ctx context.Context, s *search) (err error) {
		if len(scrolls) == 0 {
			freed, err = s.free(ctx, everyDataNode(s.state), wire.FreeScrolls, "")
			return err
		}
		for _, x := range scrolls {
			n, err := s.free(ctx, planOf(x.Shards), wire.Free, x.ID)
			freed += n
			if err != nil {
				return err
			}
		}
		return nil
	})
	return freed, err
}
