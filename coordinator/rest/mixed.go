package rest

import (
	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/wire"
	"github.com/wlmsim/wlmsim/coordinator"
)

// A mixed search covers both indices with stored documents and indices with made-up hits. It
// returns the documents first, then the made-up hits. Those have no fields to query or sort by and
// no place in a reader, so a search that needs either leaves them out, with a warning.

// requestOf returns the coordinator's request for a search, and records whether it is mixed.
func (c *call) requestOf(s *search) coordinator.Request {
	r := s.request
	if c.config.Documents == nil || r.ScrollID != "" {
		return r
	}
	stored, madeUp := c.splitIndices(&r)
	// A remote index may be of either kind, which is known only once its cluster has responded.
	r.WantDocuments = mayCrossClusters(r.Index)
	if !r.WantDocuments && (stored == nil || madeUp == nil) {
		return r
	}
	if w := &s.wanted; w.Query != nil || w.Sort != nil || w.PostFilter != nil || r.Scroll > 0 || r.PointID != "" {
		if r.WantDocuments {
			return r // addRemoteViews warns if synthetic hits are left out.
		}
		for _, name := range madeUp {
			c.note("index [" + name + "]: it has no documents, and its synthetic hits are omitted")
		}
		return r
	}
	s.mixed = true
	r.Stored = stored
	r.From, r.Size = 0, r.From+r.Size // the page is cut out once the documents are counted
	return r
}

// splitIndices returns the names of the indices of a search, by where their hits come from.
func (c *call) splitIndices(r *coordinator.Request) (stored, madeUp []string) {
	state := c.config.Cluster.State()
	expression := r.Index
	if state.Index(expression) != nil {
		return nil, nil // A single index cannot have both kinds of hits.
	}
	if point, err := wire.ParseContexts(r.PointID); err == nil {
		expression = point.Indices
	}
	options := cluster.IndexOptions{IgnoreUnavailable: true, Wildcards: r.Options.Wildcards}
	indices, _ := state.MatchIndicesBy(expression, options)
	for _, x := range indices {
		if c.config.Documents.Has(x) {
			stored = append(stored, x.Name)
		} else {
			madeUp = append(madeUp, x.Name)
		}
	}
	return stored, madeUp
}

// appendMadeUp fills a page of documents with made-up hits. All have the score of match_all.
func (a *hitsAnswer) appendMadeUp(madeUp hitsAnswer, from, size int) {
	first := min(max(0, from-int(a.count)), len(madeUp.Hits))
	last := min(first+size-len(a.Hits), len(madeUp.Hits))
	for _, hit := range madeUp.Hits[first:last] {
		hit.Score = new(float32(1))
		a.Hits = append(a.Hits, hit)
		a.MaxScore = hit.Score
	}
	a.count += madeUp.count
}
