package coordinator

import (
	"cmp"
	"context"
	"crypto/sha256"
	"slices"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/wire"
	"github.com/wlmsim/wlmsim/internal/dispatch"
)

// maxSentQuery is the size in bytes of the longest query that is sent verbatim to data nodes. A longer
// query is replaced by its SHA-256 digest, to save copying it for every shard. The digest is enough,
// because simulated data nodes only need to tell queries apart.
const maxSentQuery = 4096

// queryRequest returns the template for the query phase's requests to data nodes. Its field Shards is
// filled in later, for each call.
func (s *search) queryRequest(ctx context.Context) wire.SearchRequest {
	r := wire.SearchRequest{
		Headers:     s.headers(ctx),
		Search:      s.name,
		Group:       s.taggedGroup(),
		Query:       s.request.Query,
		From:        s.request.From,
		Size:        s.request.Size,
		ServiceTime: s.request.ServiceTime,
		Service:     s.request.Service,
		Timeout:     s.limits.timeout,
		Task:        s.task.ID().Number,
	}
	if len(r.Query) > maxSentQuery {
		digest := sha256.Sum256(r.Query)
		r.Query = digest[:]
	}
	if s.request.Count {
		r.From, r.Size = 0, 0
	}
	if s.contexts != nil {
		r.Context, r.KeepAlive = s.contexts.ID, s.request.Scroll
		if s.contexts.Point {
			r.Point, r.KeepAlive = true, s.request.KeepAlive
		}
	}
	return r
}

// taggedGroup returns the workload group ID that the search's shard requests carry. The group need not
// exist in the cluster state that the search has read: a data node may already know it, and then counts
// the shard tasks under it.
func (s *search) taggedGroup() string { return cmp.Or(s.groupHeader, cluster.DefaultGroupID) }

// headers returns the headers of a request to a data node.
func (s *search) headers(ctx context.Context) []wire.Header {
	var headers []wire.Header
	if s.request.ID != "" {
		headers = append(headers, wire.Header{Name: HeaderOpaqueID, Value: s.request.ID})
	}
	if group := s.taggedGroup(); group != cluster.DefaultGroupID {
		headers = append(headers, wire.Header{Name: HeaderGroup, Value: group})
	}
	return append(headers, s.coordinator.config.Throttle.CarrierHeaders(ctx)...)
}

// queryCalls returns the calls of the query phase. If [Request.SlowestShard] is set, each shard gets its
// own call, and one of them gets that service time. The slow call is the first one to its node, so that
// the concurrency limit never delays it.
func (s *search) queryCalls(p *plan, query wire.SearchRequest, limit int) []*shardCall {
	if s.request.SlowestShard <= 0 || len(p.targets) == 0 {
		return p.calls(query, limit)
	}
	calls := p.calls(query, 1)
	node := calls[dispatch.SlowestShard(s.name, len(calls))].node
	first := slices.IndexFunc(calls, func(call *shardCall) bool { return call.node == node })
	calls[first].request.ServiceTime = s.request.SlowestShard
	return calls
}
