package coordinator

import (
	"container/list"
	"context"
	"crypto/sha256"
	"errors"
	"strconv"
	"time"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/cluster/task"
	"github.com/wlmsim/wlmsim/cluster/wire"
	"github.com/wlmsim/wlmsim/wlm"
)

// search is one search from its arrival to its outcome. Only the goroutine that
// called [Coordinator.Search] uses it.
type search struct {
	c       *Coordinator
	request Request
	name    string  // the request's ID, or a number
	parent  *search // the outer search, or nil
	started time.Time
	cancel  context.CancelCauseFunc
	element *list.Element // in Coordinator.running

	state       *cluster.State // read once
	contexts    *wire.Contexts // of its scroll or point in time, or nil
	contextsErr error          // the id of the scroll or point in time is invalid
	header      string         // workloadGroupId that nested searches inherit
	group       string         // id of the workload group
	cross       *crossCluster  // nil unless it involves remote clusters
	limits      limits
	permit      wlm.Permit
	admitted    bool
	task        *task.Task
	interrupted []*call // to the shards, if it ended while it waited for them
	behind      int     // length of this node's queue if the last answer came from it, else 0

	outcome   outcome
	uncounted bool // throttled, but missing from the group's stats
	contended bool // rejected for overuse of a resource
}

func (c *Coordinator) newSearch(r Request) *search {
	s := &search{c: c, request: r, name: r.ID, started: time.Now(), group: cluster.DefaultGroupID}
	if s.name == "" {
		s.name = c.config.Node + ":" + strconv.FormatUint(c.unnamed.Add(1), 10)
	}
	return s
}

// Search runs a search. The error is a [*wlm.Rejection] (429), a [*cluster.Error]
// or a [*SearchError]. If the search was cancelled, the error wraps the cause:
// that of ctx, or a [*cluster.Error] of kind [task.Cancelled] if its task was
// cancelled or took too long.
func (c *Coordinator) Search(ctx context.Context, r Request) (*Response, error) {
	return c.newSearch(r).serve(ctx)
}

// serve runs the search. On every path, also after a panic, it releases the
// permit and records the outcome. DESIGN.md explains the order.
func (s *search) serve(ctx context.Context) (response *Response, err error) {
	ctx, err = s.c.register(ctx, s)
	if err != nil {
		s.recordOutcome()
		return nil, err
	}
	defer s.c.unregister(s)
	defer func() {
		s.recordOutcome()
		s.task.End()
	}()
	defer func() { // also catches a panic in release
		if v := recover(); v != nil {
			s.c.logPanic("the search", s.name, v)
			response, err, s.outcome = nil, errPanicked, failed
		}
	}()
	defer s.release()
	return s.run(ctx)
}

// run finds the group, admits and executes the search, and sets the outcome.
func (s *search) run(ctx context.Context) (*Response, error) {
	s.state = s.c.config.States.State()
	s.readContexts()
	err := s.tag(ctx)
	s.reportStep(probe.CoordinatorRead)
	if err != nil {
		return nil, err
	}
	s.limits = limitsOf(&s.request, s.state.Group(s.group), s.state)
	ctx, stop := s.withCancelAfter(ctx)
	defer stop()

	if s.request.ScrollID == "" { // the next page is not checked
		err := s.c.config.Throttle.CheckResources(s.state, s.group)
		if err != nil && s.c.config.Throttle.Switches.ResourceCheck == wlm.CheckRejects {
			s.contended = true
			return nil, err
		}
	}
	if err := s.admit(ctx); err != nil {
		if rejection, ok := errors.AsType[*wlm.Rejection](err); ok {
			s.outcome, s.uncounted = throttled, !rejection.Counted
			return nil, err
		}
		s.outcome = cancelled // while it waited for a shared permit
		return nil, errCancelled(ctx, s.name)
	}
	s.admitted = true
	ctx = s.beginTask(ctx)
	if s.c.config.Admitted != nil {
		s.c.config.Admitted(ctx)
	}

	response, err := s.execute(ctx)
	s.reportStep(probe.Merged)
	if ctx.Err() != nil && (s.cross == nil || !s.cross.minimized) { // whose legs alone decide
		s.outcome = cancelled
		return nil, s.errInterrupted(ctx)
	}
	if err == nil {
		s.outcome = completed
	}
	return response, err
}

// execute executes an admitted search. If ctx ends, it returns early and the
// caller ignores the result.
func (s *search) execute(ctx context.Context) (*Response, error) {
	if err := s.request.check(); err != nil {
		return nil, err
	}
	if err := s.runLookups(ctx); err != nil {
		return nil, err
	}
	s.findRemotes()
	if s.cross != nil {
		return s.searchClusters(ctx)
	}
	p, err := s.plan()
	if err != nil {
		return nil, err
	}
	return s.searchShards(ctx, p)
}

// searchShards runs the phases of a search on the shards of a plan.
func (s *search) searchShards(ctx context.Context, p *plan) (_ *Response, err error) {
	limit := s.limits.concurrency
	if s.request.DFS && p.shards > 1 {
		if p, err = s.runDFS(ctx, p); err != nil {
			return nil, err
		}
		limit = 0 // it applies to the first phase only
	}
	if s.request.ScrollID != "" {
		limit = 0 // as in OpenSearch, which searches all shards of a next page at once
	}
	calls, err := s.fanOut(ctx, s.queryCalls(ctx, p, limit), limit)
	if err != nil {
		s.interrupted = calls
		s.freeCancelled(ctx, calls)
		return nil, err
	}
	s.reportStep(probe.Merge)
	response, err := s.merge(ctx, p, calls)
	if err != nil {
		s.freeOpened(ctx, calls)
		return nil, err
	}
	response.Took = time.Since(s.started)
	return response, nil
}

func (s *search) release() {
	s.permit.Release()
	if s.admitted {
		s.reportStep(probe.Released)
	}
}

// tag sets the group of the search from the rules and the request's header.
func (s *search) tag(ctx context.Context) (err error) {
	index := s.request.Index
	if s.contexts != nil {
		index = s.contexts.Indices
	}
	s.header, err = s.c.config.Throttle.Tag(s.request.GroupHeader, s.c.tag(ctx, s.state, index))
	if err == nil && s.state.Group(s.header) != nil {
		s.group = s.header
	}
	return err
}

// admit takes a permit if the search needs one. That includes pages of scrolls
// that do not exist, since only the data nodes can check that.
func (s *search) admit(ctx context.Context) error {
	t := s.c.config.Throttle
	if s.request.ScrollID != "" {
		return t.AdmitPage(ctx, s.state, s.group, s.name, &s.permit)
	}
	var parent *wlm.Permit
	if s.parent != nil {
		parent = &s.parent.permit
	}
	return t.Admit(ctx, s.state, s.group, s.name, parent, &s.permit)
}

func (s *search) reportStep(step probe.Step) {
	p := s.c.config.Probe
	if !p.On() {
		return
	}
	e := probe.Event{Step: step, Group: s.group, Search: s.name, Version: s.state.Version()}
	if group := s.state.Group(s.group); step == probe.CoordinatorRead && group != nil {
		e.Limit, _ = group.Throttling.Limits()
		e.Detail = throttledBy(group, s.request.ScrollID != "").String()
	}
	if s.admitted {
		e.Bucket = s.permit.Bucket()
	}
	p.At(e)
}

// maxSentQuery is the length of the longest query that is sent as it is, once for each shard. Data
// nodes only distinguish queries, for which a digest is as good.
const maxSentQuery = 4096

// template returns the request to the data nodes, without shards.
func (s *search) template(ctx context.Context) wire.SearchRequest {
	r := wire.SearchRequest{
		Headers: s.headers(ctx), Search: s.name, Group: s.group,
		Query: s.request.Query, From: s.request.From, Size: s.request.Size,
		ServiceTime: s.request.ServiceTime, Service: s.request.Service,
		Timeout: s.limits.timeout, Task: s.task.ID().Number,
	}
	if len(r.Query) > maxSentQuery {
		digest := sha256.Sum256(r.Query)
		r.Query = digest[:]
	}
	if s.request.Count {
		r.From, r.Size = 0, 0
	}
	switch {
	case s.contexts != nil:
		r.Context, r.KeepAlive = s.contexts.ID, s.request.Scroll
		if s.contexts.Point {
			r.Point, r.KeepAlive = true, s.request.KeepAlive
		}
	case s.request.Scroll > 0:
		r.Phase, r.Context, r.KeepAlive = wire.OpenScroll, s.c.newContextID(), s.request.Scroll
		s.contexts = &wire.Contexts{
			ID: r.Context, Indices: s.request.Index, Size: s.request.Size, ServiceTime: s.request.ServiceTime, Service: s.request.Service,
		}
	}
	return r
}

func (s *search) headers(ctx context.Context) []wire.Header {
	var headers []wire.Header
	if s.request.ID != "" {
		headers = append(headers, wire.Header{Name: HeaderOpaqueID, Value: s.request.ID})
	}
	if s.group != cluster.DefaultGroupID {
		headers = append(headers, wire.Header{Name: HeaderGroup, Value: s.group})
	}
	return append(headers, s.c.config.Throttle.CarrierHeaders(ctx)...)
}
