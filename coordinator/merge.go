package coordinator

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/wire"
)

// found is the answer of a shard that was searched.
type found struct {
	node string
	*wire.ShardAnswer
}

// merge merges the answers of the data nodes into a response or an error, and has the
// hits of the response loaded.
func (s *search) merge(ctx context.Context, p *plan, calls []*call) (*Response, error) {
	answers, failures := collect(calls)
	if !s.allowsPartial() {
		answers = slices.DeleteFunc(answers, func(a found) bool {
			if a.TimedOut {
				failures = append(failures, ShardFailure{a.Shard.Shard, a.Shard.Index, a.node, cluster.Errorf(wire.TimeExceeded, "Time exceeded")})
			}
			return a.TimedOut
		})
	}
	failures = append(failures, p.missing...)
	sortFailures(failures)
	if err := s.judge("query", len(answers), failures); err != nil {
		return nil, err
	}
	if err := s.c.config.Pool.Merge(ctx, s.behind); err != nil {
		return nil, &SearchError{Phase: "fetch", Cause: failureOf(s.c.config.Node, err)}
	}
	r := &Response{
		TimedOut:     slices.ContainsFunc(answers, func(a found) bool { return a.TimedOut }) || slices.ContainsFunc(calls, (*call).timedOut),
		Group:        s.group,
		Permit:       s.permit.Held(),
		Shards:       ShardSummary{Total: p.shards, Successful: len(answers), Failed: len(failures), Failures: failures},
		Relation:     "eq",
		PointID:      s.request.PointID,
		ReducePhases: reducePhases(len(answers), s.limits.reduce),
	}
	for _, a := range answers {
		if slices.Contains(s.request.Stored, a.Shard.Index) {
			a.Hits = nil
			continue
		}
		r.Count += a.Total
		r.MaxScore = max(r.MaxScore, a.MaxScore)
	}
	if r.Total = r.Count; r.Total > MaxTrackedHits {
		r.Total, r.Relation = MaxTrackedHits, "gte"
	}
	if s.request.Count {
		return r, nil
	}
	hits, owners := mergeHits(answers, s.request.From, s.request.Size)
	if s.isScroll() {
		s.contexts.Shards = placed(answers)
		slices.SortFunc(s.contexts.Shards, byNode)
		r.ScrollID = s.contexts.Text()
	}
	lost, err := s.fetch(ctx, r, answers, owners)
	r.Hits = hits[:0]
	for i, h := range hits {
		if !lost[answers[owners[i]].Shard] {
			r.Hits = append(r.Hits, h)
		}
	}
	return r, err
}

// judge returns the error of a phase in which all shards have failed, or some although
// the search does not allow partial results.
func (s *search) judge(phase string, successful int, failures []ShardFailure) error {
	switch {
	case len(failures) == 0 || successful > 0 && s.allowsPartial():
		return nil
	case successful == 0:
		return &SearchError{Phase: phase, Reason: AllShardsFailed, Failures: failures}
	}
	return &SearchError{Phase: phase, Reason: PartialFailure, Failures: failures}
}

// fetch loads the hits of the response from their shards, and moves the contexts of a
// scroll past them. owners has the number of an answer for each hit. It returns the
// shards whose hits are lost.
func (s *search) fetch(ctx context.Context, r *Response, answers []found, owners []int) (lost map[wire.ShardID]bool, err error) {
	phase := wire.Fetch
	if r.Shards.Total == 1 {
		phase = wire.Advance // a single shard has loaded its hits with the query
	}
	if phase == wire.Advance && !s.isScroll() || len(owners) == 0 {
		return nil, nil
	}
	hits := map[wire.ShardID]int{}
	for _, i := range owners {
		hits[answers[i].Shard]++
	}
	from := slices.DeleteFunc(slices.Clone(answers), func(a found) bool { return hits[a.Shard] == 0 })
	template := wire.SearchRequest{Headers: s.headers(ctx), Search: s.name, Group: s.group, Phase: phase, Task: s.task.ID().Number}
	if s.isScroll() {
		template.Context = s.contexts.ID
	}
	calls := planOf(placed(from)).calls(template, 0)
	for _, k := range calls {
		for _, shard := range k.request.Shards {
			k.request.Returned = append(k.request.Returned, hits[shard])
		}
	}
	if calls, err = s.fanOut(ctx, calls, 0); err != nil {
		return nil, err
	}
	_, failures := collect(calls)
	lost = map[wire.ShardID]bool{}
	for _, f := range failures {
		lost[wire.ShardID{Index: f.Index, Shard: f.Shard}] = true
	}
	r.Shards.Successful -= len(failures)
	r.Shards.Failed += len(failures)
	r.Shards.Failures = append(r.Shards.Failures, failures...)
	sortFailures(r.Shards.Failures)
	return lost, s.judge("fetch", r.Shards.Successful, r.Shards.Failures)
}

// placed returns the shards of answers with their nodes.
func placed(answers []found) []wire.PlacedShard {
	shards := make([]wire.PlacedShard, len(answers))
	for i, a := range answers {
		shards[i] = wire.PlacedShard{Node: a.node, ShardID: a.Shard}
	}
	return shards
}

// byNode orders shards as in [wire.Contexts].
func byNode(a, b wire.PlacedShard) int {
	return cmp.Or(cmp.Compare(a.Node, b.Node), a.Compare(b.ShardID))
}

func (k *call) timedOut() bool { return k.failure != nil && k.failure.Kind == wire.TimedOut }

func (s *search) allowsPartial() bool {
	if s.request.AllowPartial != nil {
		return *s.request.AllowPartial
	}
	return s.state.AllowPartialResults()
}

// collect returns the answers and the failures of all shards, each sorted by
// index and shard.
func collect(calls []*call) (answers []found, failures []ShardFailure) {
	answers = make([]found, 0, len(calls))
	for _, k := range calls {
		if k.failure != nil {
			for _, shard := range k.request.Shards {
				failures = append(failures, ShardFailure{shard.Shard, shard.Index, k.node, k.failure})
			}
			continue
		}
		for j := range k.answer.Shards {
			a := &k.answer.Shards[j]
			if a.Failure != nil {
				failures = append(failures, ShardFailure{a.Shard.Shard, a.Shard.Index, k.node, a.Failure})
			} else {
				answers = append(answers, found{k.node, a})
			}
		}
	}
	slices.SortFunc(answers, func(a, b found) int { return a.Shard.Compare(b.Shard) })
	sortFailures(failures)
	return answers, failures
}

// invalid returns an error if an answer does not match its request.
func invalid(r *wire.SearchRequest, a *wire.SearchAnswer) error {
	if a == nil {
		return fmt.Errorf("it is empty")
	}
	if len(a.Shards) != len(r.Shards) {
		return fmt.Errorf("it has %d shards, want %d", len(a.Shards), len(r.Shards))
	}
	for i := range a.Shards {
		s := &a.Shards[i]
		switch {
		case s.Shard != r.Shards[i]:
			return fmt.Errorf("it has shard %v, want %v", s.Shard, r.Shards[i])
		case s.Failure != nil:
		case s.Total < 0 || s.Total > math.MaxInt32: // as many documents as a shard can have
			return fmt.Errorf("shard %v reports %d documents", s.Shard, s.Total)
		case len(s.Hits) > r.From+r.Size || int64(len(s.Hits)) > s.Total:
			return fmt.Errorf("shard %v has %d hits of %d documents, but at most %d were requested", s.Shard, len(s.Hits), s.Total, r.From+r.Size)
		case !slices.IsSortedFunc(s.Hits, compareHits) || slices.ContainsFunc(s.Hits, func(h wire.Hit) bool { return math.IsNaN(h.Score) }):
			return fmt.Errorf("the hits of shard %v are out of order", s.Shard)
		}
	}
	return nil
}

// compareHits orders the hits of a shard by descending score, then id.
func compareHits(a, b wire.Hit) int {
	if a.Score == b.Score {
		return cmp.Compare(a.ID, b.ID)
	}
	return cmp.Compare(b.Score, a.Score)
}

// mergeHits merges the sorted hits of all shards. It returns the hits between
// from and from+size, and the number of each one's answer. It
// compares all shards for each hit, which is fast enough for a page.
func mergeHits(answers []found, from, size int) (hits []Hit, owners []int) {
	hits, merged := make([]Hit, 0, min(size, 100)), make([]int, len(answers))
	owners = make([]int, 0, cap(hits))
	for n := range from + size {
		best := -1
		for i, a := range answers {
			if merged[i] < len(a.Hits) && (best < 0 || a.Hits[merged[i]].Score > answers[best].Hits[merged[best]].Score) {
				best = i
			}
		}
		if best < 0 {
			break
		}
		if a := answers[best]; n >= from {
			hits, owners = append(hits, Hit{a.Shard.Index, a.Hits[merged[best]].ID, a.Hits[merged[best]].Score}), append(owners, best)
		}
		merged[best]++
	}
	return hits, owners
}
