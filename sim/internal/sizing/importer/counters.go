package importer

import (
	"context"
	"encoding/json"
	"time"

	"github.com/wlmsim/wlmsim/wlm"
)

// counts holds the cumulative search statistics of one index, one node, or one workload group on a node.
// For a group, waits counts the waits in its request queues.
type counts struct {
	total, millis, fetches, throttled, waits int64
	waiting                                  int64 // This one is no counter: the group's searches that wait now.
}

// reading is a snapshot of the counters from one statistics API, such as _stats/search. Depending on the API, the
// keys of counts are index names, node IDs, or a node ID and a group ID with a space between them.
type reading struct {
	at     time.Time
	counts map[string]counts

	// failedShards is the number of shards whose statistics are missing from the response.
	failedShards int
	// failedNodes is the number of nodes whose statistics are missing from the response.
	failedNodes int
	// uncountedNodes is the number of nodes whose statistics have no count of completed searches.
	uncountedNodes int
}

type readings []reading

// lackNodes reports whether a node's searches may be missing altogether, because too few readings include all
// nodes. It takes two readings of a node's counter to tell how much the counter has grown.
func (all readings) lackNodes() bool {
	complete := 0
	for _, r := range all {
		if r.failedNodes == 0 {
			complete++
		}
	}
	return complete < min(2, len(all))
}

func (w *watcher) warnOfFailedNodes() {
	if w.nodeStats.lackNodes() || w.groupStats.lackNodes() {
		addLine(&w.warnings, "some nodes did not report their counters, so their searches may be missing and a new limit may be too low")
	}
}

func (w *watcher) readCounters() error {
	if err := w.readIndexStats(); err != nil {
		return err
	}
	w.readGroupStats()
	return w.readNodeStats()
}

func (w *watcher) readIndexStats() error {
	const path = "/_stats/search?expand_wildcards=open,hidden&filter_path=_shards.failed,indices.*.total.search"
	r, err := fetchIndexStats(w.ctx, w.api.get, path)
	if err != nil {
		return err
	}
	w.indexStats = append(w.indexStats, r)
	return nil
}

// fetchIndexStats reads the per-index counters with get, which is [client.get] or [client.getOnce].
func fetchIndexStats(ctx context.Context, get func(context.Context, route, any) error, path string) (reading, error) {
	var stats struct {
		Shards  struct{ Failed int } `json:"_shards"`
		Indices map[string]struct {
			Total struct {
				Search struct {
					Queries int64 `json:"query_total"`
					Millis  int64 `json:"query_time_in_millis"`
					Fetches int64 `json:"fetch_total"`
				}
			}
		}
	}
	if err := get(ctx, route{path, "indices:monitor/stats"}, &stats); err != nil {
		return reading{}, err
	}
	r := reading{at: time.Now(), counts: map[string]counts{}, failedShards: stats.Shards.Failed}
	for name, x := range stats.Indices {
		search := x.Total.Search
		r.counts[name] = counts{total: search.Queries, millis: search.Millis, fetches: search.Fetches}
	}
	return r, nil
}

// nodeSearchStats is one node's entry in the response of _nodes/stats/indices/search.
type nodeSearchStats struct {
	Timestamp int64
	Indices   struct {
		Search struct {
			// Took is nil if the node has no request-level search statistics, as before OpenSearch 2.17.
			Request struct{ Took *searchTotals }
		}
	}
}

// searchTotals counts the searches that a node has coordinated since it started.
type searchTotals struct {
	Total  int64
	Millis int64 `json:"time_in_millis"`
}

func (w *watcher) readNodeStats() error {
	var stats struct {
		Header nodesHeader `json:"_nodes"`
		Nodes  map[string]nodeSearchStats
	}
	nodeStats := route{"/_nodes/stats/indices/search", "cluster:monitor/nodes/stats"}
	if err := w.api.get(w.ctx, nodeStats, &stats); err != nil {
		return err
	}
	r := reading{at: time.Now(), counts: map[string]counts{}, failedNodes: stats.Header.Failed}
	for id, n := range stats.Nodes {
		if took := n.Indices.Search.Request.Took; took != nil {
			r.counts[id] = counts{total: took.Total, millis: took.Millis}
		} else {
			r.uncountedNodes++
		}
	}
	w.nodeStats = append(w.nodeStats, r)
	return nil
}

// readGroupStats reads how many tasks each workload group has completed and throttled on each node. It
// does nothing if there are no groups, or if the request has failed before.
func (w *watcher) readGroupStats() {
	if len(w.Groups) == 0 || w.Skipped["group stats"] != "" {
		return
	}
	var stats map[string]json.RawMessage
	if !w.getOptional("group stats", route{"/_wlm/stats", "cluster:monitor/wlm/stats"}, &stats) {
		return
	}
	var header nodesHeader
	// The error is ignored: if the field _nodes is missing, no node is known to have failed.
	_ = json.Unmarshal(stats["_nodes"], &header)
	r := reading{at: time.Now(), counts: map[string]counts{}, failedNodes: header.Failed}
	for node, text := range stats {
		var n struct {
			Groups map[string]struct {
				Completions int64 `json:"total_completions"`
				Throttled   int64 `json:"total_throttled"`
				Queue       wlm.QueueStats
			} `json:"workload_groups"`
		}
		// The error is ignored, because the response also has entries that are not nodes, such as
		// cluster_name.
		_ = json.Unmarshal(text, &n)
		for id, g := range n.Groups {
			r.counts[node+" "+id] = counts{
				total: g.Completions, throttled: g.Throttled,
				waits: int64(g.Queue.Completions), waiting: int64(g.Queue.Current),
			}
		}
	}
	w.groupStats = append(w.groupStats, r)
}
