package rest

import (
	"slices"
	"strings"
	"time"
)

// indexMetrics are the response sections, which OpenSearch calls metrics, that a _stats request can
// select. wlmsim has data only for the section "search".
var indexMetrics = strings.Fields(`
	_all completion docs fielddata flush get indexing merge query_cache recovery refresh request_cache
	search segments store translog warmer`)

// checkMetrics validates the metrics (response sections) that a statistics request selects. A metric that
// is not in known is an error. One that is known but not in simulated gets a warning, or an error with
// [Config.Strict].
func (c *call) checkMetrics(what string, requested, known []string, simulated ...string) error {
	unknown := slices.DeleteFunc(slices.Clone(requested), func(m string) bool { return slices.Contains(known, m) })
	if len(unknown) > 0 {
		return unrecognized(c.r.URL.Path, what, unknown, known)
	}
	return c.skipMetrics(requested, simulated...)
}

func wantsMetric(requested []string, metric string) bool {
	return requested == nil || slices.Contains(requested, "_all") || slices.Contains(requested, metric)
}

// indicesStats is the "indices" section of _nodes/stats, with only the parts that wlmsim has data for.
type indicesStats struct {
	Search        *searchStats `json:"search,omitzero"`
	StatusCounter struct {
		Search SearchStatus `json:"search_response_status"`
	} `json:"status_counter"`
}

// searchStats is the "search" section of _stats and _nodes/stats. It counts shard-level operations,
// except for Request, which counts the searches that a node coordinates. The fetch time and the suggest
// counters are always 0. A scroll or point in time counts once per shard: in *_current while it is open,
// and in *_total afterwards.
type searchStats struct {
	OpenContexts  int           `json:"open_contexts"`
	Queries       uint64        `json:"query_total"`
	QueryMillis   int64         `json:"query_time_in_millis"`
	Current       int           `json:"query_current"`
	Fetches       uint64        `json:"fetch_total"`
	FetchMillis   int           `json:"fetch_time_in_millis"`
	FetchCurrent  int           `json:"fetch_current"`
	Scrolls       int           `json:"scroll_total"`
	ScrollMillis  int64         `json:"scroll_time_in_millis"`
	ScrollCurrent int           `json:"scroll_current"`
	Points        int           `json:"point_in_time_total"`
	PointMillis   int64         `json:"point_in_time_time_in_millis"`
	PointCurrent  int           `json:"point_in_time_current"`
	Suggests      int           `json:"suggest_total"`
	SuggestMillis int           `json:"suggest_time_in_millis"`
	SuggestNow    int           `json:"suggest_current"`
	Request       *requestStats `json:"request,omitzero"`
}

// add adds the counters that one node reports for one index.
func (s *searchStats) add(n ShardSearches) {
	s.Queries += n.Total
	s.QueryMillis += n.Time.Milliseconds()
	s.Current += n.Current
	s.Fetches += n.Fetches
	scrolls, points := n.Contexts.Scrolls, n.Contexts.Points
	s.OpenContexts += scrolls.Open + points.Open
	s.Scrolls += scrolls.Closed
	s.ScrollMillis += scrolls.Time.Milliseconds()
	s.ScrollCurrent += scrolls.Open
	s.Points += points.Closed
	s.PointMillis += points.Time.Milliseconds()
	s.PointCurrent += points.Open
}

type requestStats struct {
	Took struct {
		Millis  int64  `json:"time_in_millis"`
		Current int    `json:"current"`
		Total   uint64 `json:"total"`
	} `json:"took"`
}

func newIndicesStats(n *NodeStats) *indicesStats {
	s := &indicesStats{Search: &searchStats{Request: &requestStats{}}}
	for _, shards := range n.Shards {
		s.Search.add(shards)
	}
	took := &s.Search.Request.Took
	took.Millis = n.Served.Took.Milliseconds()
	took.Current = n.Running
	took.Total = n.Served.Total
	s.StatusCounter.Search = n.Searches
	return s
}

type indexStatsAnswer struct {
	Shards struct {
		Total      int `json:"total"`
		Successful int `json:"successful"`
		Failed     int `json:"failed"`
	} `json:"_shards"`
	All     indexStats            `json:"_all"`
	Indices map[string]indexStats `json:"indices,omitzero"`
}

type indexStats struct {
	UUID      string        `json:"uuid,omitzero"`
	Primaries indexSearches `json:"primaries"`
	Total     indexSearches `json:"total"`
}

type indexSearches struct {
	Search *searchStats `json:"search,omitzero"`
}

func newIndexStats(uuid string, withSearch bool) indexStats {
	if !withSearch {
		return indexStats{UUID: uuid}
	}
	return indexStats{uuid, indexSearches{&searchStats{}}, indexSearches{&searchStats{}}}
}

// showIndexStats handles _stats. It reports how often the shards of each index were searched, and how
// long that took.
func (c *call) showIndexStats() error {
	metrics := list(c.vars.get("metric"))
	if err := c.checkMetrics("metric", metrics, indexMetrics, "search"); err != nil {
		return err
	}
	indices, err := c.indices()
	if err != nil {
		return err
	}

	var nodes []NodeStats
	withSearch := wantsMetric(metrics, "search")
	if withSearch {
		nodes, _ = c.askStats()
	}

	v := c.clusterView()
	answer := indexStatsAnswer{All: newIndexStats("", withSearch), Indices: map[string]indexStats{}}
	for _, x := range indices {
		one := newIndexStats(x.UUID, withSearch)
		for _, n := range nodes {
			s := n.Shards[x.Name]
			one.Total.Search.add(s)
			answer.All.Total.Search.add(s)

			// Nodes do not record search time and fetch counts separately for primary shards. Estimate
			// both from the fraction of the searches that ran on primaries.
			if s.Total > 0 {
				s.Time = s.Time * time.Duration(s.Primaries) / time.Duration(s.Total)
				s.Fetches = s.Fetches * s.Primaries / s.Total
			}
			s.Total, s.Contexts = s.Primaries, s.PrimaryContexts
			one.Primaries.Search.add(s)
			answer.All.Primaries.Search.add(s)
		}

		answer.Indices[x.Name] = one
		shards := v.count(x)
		answer.Shards.Total += shards.active + shards.unassigned
		answer.Shards.Successful += shards.active
	}

	if c.query.Get("level") == "cluster" {
		answer.Indices = nil
	}
	return c.reply(answer)
}
