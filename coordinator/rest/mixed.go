package rest

import (
	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/wire"
	"github.com/wlmsim/wlmsim/coordinator"
)

// An index returns either stored documents, which clients have written, or synthetic hits, which data
// nodes generate. A mixed search covers indices of both kinds, and returns the stored documents first.
// Synthetic hits have no fields, and a documents.Reader cannot hold them. So if such a search has a
// query, a sort, a scroll or a point in time, it omits the synthetic hits, with a warning.

// requestOf returns the request to send to the coordinator for a search. It sets s.mixed if the response
// may have to combine documents that clients have written with synthetic hits from the data nodes.
func (c *call) requestOf(s *search) coordinator.Request {
	r := s.request
	if c.config.Documents == nil || r.ScrollID != "" {
		return r
	}

	stored, synthetic := c.splitIndices(&r)
	// Whether a remote index has stored documents is known only once its cluster responds, so a
	// cross-cluster search always requests the remote clusters' documents.
	r.WantDocuments = mayCrossClusters(r.Index)
	if !r.WantDocuments && (stored == nil || synthetic == nil) {
		return r
	}

	if s.filtersOrSorts() || r.Scroll > 0 || r.PointID != "" {
		if r.WantDocuments {
			// Do not warn yet that synthetic hits are omitted: addRemoteViews does so, if necessary, once
			// the remote clusters have responded.
			return r
		}
		for _, name := range synthetic {
			c.note("index [" + name + "]: it has no documents, and its synthetic hits are omitted")
		}
		return r
	}

	s.mixed = true
	r.Stored = stored
	// Synthetic hits follow the stored documents, so their offset depends on how many documents match.
	// Request them from offset 0, and let appendSynthetic select the page.
	r.From, r.Size = 0, r.From+r.Size
	return r
}

// splitIndices divides the local indices of a search into those with stored documents and those with
// synthetic hits. It returns nothing if the search names just one index.
func (c *call) splitIndices(r *coordinator.Request) (stored, synthetic []string) {
	state := c.config.Cluster.State()
	expression := r.Index
	if state.Index(expression) != nil {
		return nil, nil // A single index has either stored documents or synthetic hits, never both.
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
			synthetic = append(synthetic, x.Name)
		}
	}
	return stored, synthetic
}

// appendSynthetic fills the rest of a page of stored documents with synthetic hits. from and size select
// the page from a list of all matching documents followed by all synthetic hits. Each added hit gets the
// score 1, the same that a match_all query gives the stored documents.
func (a *hitsAnswer) appendSynthetic(synthetic hitsAnswer, from, size int) {
	first := min(max(0, from-int(a.count)), len(synthetic.Hits))
	last := min(first+size-len(a.Hits), len(synthetic.Hits))
	for _, hit := range synthetic.Hits[first:last] {
		hit.Score = new(float32(1))
		a.Hits = append(a.Hits, hit)
		a.MaxScore = hit.Score
	}
	a.count += synthetic.count
}
