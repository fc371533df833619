package coordinator

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"github.com/wlmsim/wlmsim/cluster/probe"
)

// searchMinimized runs a cross-cluster search with ccs_minimize_roundtrips=true. It sends one search
// request to each remote cluster, which assigns it a workload group and throttles it like a client's
// search, and merges the responses. It waits for every cluster, even after one has failed.
func (s *search) searchMinimized(ctx context.Context) (*Response, error) {
	from, size := s.request.From, s.request.Size
	// Any cluster may have all hits of the page, so each must return the first from+size.
	s.request.From, s.request.Size = 0, from+size

	var remote sync.WaitGroup
	defer remote.Wait() // Wait for the remote requests even if the local search panics.
	for _, l := range s.cross.legs {
		request := &RemoteRequest{Search: s.legRequest(l)}
		remote.Go(func() { s.sendLeg(ctx, l, request) })
	}
	responses, localErr := s.searchLocalLeg(ctx)
	remote.Wait()

	legs, err := s.cross.collectLegs()
	if err := cmp.Or(err, localErr); err != nil {
		return nil, err
	}
	for _, l := range legs {
		r := l.response.Search
		l.qualifyFailures(r.Shards.Failures)
		for i := range r.Hits {
			r.Hits[i].Index = l.qualify(r.Hits[i].Index)
		}
		responses = append(responses, r)
	}

	r := mergeResponses(responses, from, size)
	// Merging the responses counts as one more reduce phase, unless the search names only one cluster.
	if len(responses) > 0 && len(s.cross.local)+len(s.cross.legs) > 1 {
		r.ReducePhases++
	}
	r.Took = time.Since(s.started)
	r.Group = s.group
	r.Permit = s.permit.Held()
	return r, nil
}

// searchLocalLeg runs the local cluster's part of a cross-cluster search. It returns one response, or
// none if the search names no local index.
func (s *search) searchLocalLeg(ctx context.Context) ([]*Response, error) {
	if s.cross.local == nil {
		s.reportStep(probe.FannedOut)
		return nil, nil
	}
	p, err := s.plan(s.localRequest())
	if err != nil {
		return nil, err
	}
	response, err := s.searchShards(ctx, p)
	if ctx.Err() != nil {
		s.outcome = cancelled
		return nil, s.errInterrupted(ctx)
	}
	return []*Response{response}, err
}

// mergeResponses merges the responses of several clusters, and keeps the hits of the requested page.
func mergeResponses(responses []*Response, from, size int) *Response {
	sum := &Response{}
	for _, r := range responses {
		sum.TimedOut = sum.TimedOut || r.TimedOut
		sum.Shards.Total += r.Shards.Total
		sum.Shards.Successful += r.Shards.Successful
		sum.Shards.Failed += r.Shards.Failed
		sum.Shards.Failures = append(sum.Shards.Failures, r.Shards.Failures...)
		sum.Count += r.Count
		sum.MaxScore = max(sum.MaxScore, r.MaxScore)
		sum.ReducePhases += r.ReducePhases
		sum.Hits = append(sum.Hits, r.Hits...)
	}
	sum.Total, sum.Relation = trackedTotal(sum.Count)
	sortFailures(sum.Shards.Failures)
	slices.SortStableFunc(sum.Hits, func(a, b Hit) int {
		return cmp.Or(cmp.Compare(b.Score, a.Score), cmp.Compare(a.Index, b.Index))
	})
	sum.Hits = sum.Hits[min(from, len(sum.Hits)):min(from+size, len(sum.Hits))]
	return sum
}
