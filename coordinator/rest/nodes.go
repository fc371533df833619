package rest

import (
	"net"
	"slices"

	"github.com/wlmsim/wlmsim/cluster"
)

// Pool has the size and statistics of a node's search thread pool.
type Pool struct {
	Workers, Queue      int // Workers is the configured pool size, and Queue the queue's capacity.
	Active, Queued      int // Active counts the busy workers, and Queued the waiting tasks.
	Rejected, Completed uint64
}

// processors returns the number of processors to report for a node, derived from its search pool size. It
// inverts OpenSearch's default, workers = processors*3/2 + 1. That formula rounds down, so the inverse
// rounds up.
func (p *Pool) processors() int { return max(1, (2*p.Workers-1)/3) }

// infoMetrics and statMetrics are the response sections, which OpenSearch calls metrics, that a request
// can select from _nodes and _nodes/stats respectively. Simulated nodes have data for few of them.
var (
	infoMetrics = []string{
		"settings", "os", "process", "jvm", "thread_pool", "transport", "http", "plugins",
		"ingest", "aggregations", "indices", "search_pipelines",
	}
	statMetrics = []string{
		"_all", "adaptive_selection", "admission_control", "breaker", "cluster_manager_throttling", "discovery",
		"file_cache", "fs", "http", "indexing_pressure", "indices", "ingest", "jvm", "os", "process",
		"repositories", "resource_usage_stats", "script", "script_cache", "search_backpressure", "search_pipeline",
		"segment_replication_backpressure", "shard_indexing_pressure", "task_cancellation", "thread_pool",
		"transport", "weighted_routing", "caches", "concurrency_limiter", "native_allocator", "native_memory",
		"remote_store",
	}
)

// nodes handles _nodes, which describes the live nodes. In /_nodes/{node}, the last path segment may list
// metrics (response sections, such as os or http) instead of nodes. As in OpenSearch, unknown metrics are
// ignored.
func (c *call) nodes() error {
	asked, metrics := list(c.vars.get("node")), list(c.vars.get("metric"))
	if metrics == nil && allIn(asked, infoMetrics) {
		asked, metrics = nil, asked
	}
	if slices.Contains(metrics, "_all") {
		metrics = nil
	}
	if err := c.skipMetrics(metrics, "os", "thread_pool", "http"); err != nil {
		return err
	}
	live := c.liveNodes(asked)
	names := make([]string, len(live))
	for i, m := range live {
		names[i] = m.Name
	}
	ctx, stop := c.withTimeout(false)
	defer stop()
	stats, _ := c.config.Cluster.NodeStats(ctx, names, nil)
	nodes := map[string]*nodeAnswer{}
	for i := range live {
		var pool *Pool // pool stays nil if the node did not respond.
		if at := slices.IndexFunc(stats, func(n NodeStats) bool { return n.ID == live[i].ID }); at >= 0 {
			pool = &stats[at].Pool
		}
		nodes[live[i].ID] = c.nodeInfo(&live[i], pool, metrics)
	}
	return c.replyNodes(nodes, nil)
}

func allIn(words, known []string) bool {
	return len(words) > 0 && !slices.ContainsFunc(words, func(w string) bool { return !slices.Contains(known, w) })
}

// liveNodes returns the live nodes with the given names or ids, or all for an
// empty list.
func (c *call) liveNodes(asked []string) []Member {
	names, named := c.pickNodes(asked)
	return slices.DeleteFunc(slices.Clone(c.config.Cluster.Status().Members), func(m Member) bool {
		return !m.Alive || named && !slices.Contains(names, m.Name)
	})
}

// nodeAnswer describes a node in the responses of _nodes, _nodes/stats, _tasks and _cluster/state. Each
// of these routes sets only some of the fields.
type nodeAnswer struct {
	Timestamp        int64                 `json:"timestamp,omitzero"`
	Name             string                `json:"name"`
	TransportAddress string                `json:"transport_address,omitzero"`
	Host             string                `json:"host,omitzero"`
	IP               string                `json:"ip,omitzero"`
	Version          string                `json:"version,omitzero"`
	BuildType        string                `json:"build_type,omitzero"`
	BuildHash        string                `json:"build_hash,omitzero"`
	Roles            []cluster.Role        `json:"roles,omitzero"`
	Attributes       map[string]string     `json:"attributes,omitzero"`
	OS               *osInfo               `json:"os,omitzero"`
	ThreadPool       map[string]any        `json:"thread_pool,omitzero"`
	HTTP             *httpInfo             `json:"http,omitzero"`
	Tasks            map[string]taskAnswer `json:"tasks,omitzero"`
	Indices          *indicesStats         `json:"indices,omitzero"`
}

// SearchStatus counts the searches of a coordinator by the status of their responses. Each search of a
// multi-search counts separately; the later pages of a scroll do not count.
type SearchStatus struct {
	Success       uint64 `json:"success"`
	UserError     uint64 `json:"user_error"`
	SystemFailure uint64 `json:"system_failure"`
}

type osInfo struct {
	RefreshMillis int    `json:"refresh_interval_in_millis"`
	Name          string `json:"name"`
	Available     int    `json:"available_processors"`
	Allocated     int    `json:"allocated_processors"`
}

type poolInfo struct {
	Type  string `json:"type"`
	Size  int    `json:"size"`
	Queue int    `json:"queue_size"`
}

type httpInfo struct {
	Bound      []string `json:"bound_address"`
	Publish    string   `json:"publish_address"`
	MaxContent int      `json:"max_content_length_in_bytes"`
}

func newNodeAnswer(m *Member) *nodeAnswer {
	return &nodeAnswer{
		Name: m.Name, TransportAddress: m.Address, Host: host(m.HTTP), IP: host(m.HTTP),
		Roles: m.Roles, Attributes: map[string]string{"raft_address": m.Raft},
	}
}

// nodeInfo returns a node's entry in _nodes, from which clients discover nodes (sniffing). pool is nil
// if the node did not respond; the sections os and thread_pool are then omitted.
func (c *call) nodeInfo(m *Member, pool *Pool, metrics []string) *nodeAnswer {
	n := newNodeAnswer(m)
	n.Version, n.BuildType, n.BuildHash = c.config.Version, buildType, buildHash
	wanted := func(metric string) bool { return metrics == nil || slices.Contains(metrics, metric) }
	if wanted("os") && pool != nil {
		n.OS = &osInfo{1000, "wlmsim", pool.processors(), pool.processors()}
	}
	if wanted("thread_pool") && pool != nil {
		n.ThreadPool = map[string]any{"search": poolInfo{"resizable", pool.Workers, pool.Queue}}
	}
	if wanted("http") {
		n.HTTP = &httpInfo{[]string{m.HTTP}, m.HTTP, MaxBody}
	}
	return n
}

func (c *call) replyNodes(byID map[string]*nodeAnswer, failures []NodeFailure) error {
	return c.reply(nodesAnswer{newNodesHead(len(byID), failures), c.config.ClusterName, byID})
}

type nodesAnswer struct {
	Head        nodesHead              `json:"_nodes"`
	ClusterName string                 `json:"cluster_name"`
	Nodes       map[string]*nodeAnswer `json:"nodes"`
}

// nodeStats handles _nodes/stats.
func (c *call) nodeStats() error {
	metrics, ofIndices := list(c.vars.get("metric")), list(c.vars.get("index_metric"))
	if err := c.checkMetrics("metric", metrics, statMetrics, "indices", "thread_pool"); err != nil {
		return err
	}
	if err := c.checkMetrics("index metric", ofIndices, indexMetrics, "search"); err != nil {
		return err
	}

	answers, failures := c.askStats()
	nodes := map[string]*nodeAnswer{}
	for _, m := range c.config.Cluster.Status().Members {
		i := slices.IndexFunc(answers, func(n NodeStats) bool { return n.ID == m.ID })
		if i < 0 {
			continue
		}

		n := newNodeAnswer(&m)
		n.Timestamp = c.config.Cluster.Now().UnixMilli()
		if wantsMetric(metrics, "indices") {
			n.Indices = newIndicesStats(&answers[i])
			if !wantsMetric(ofIndices, "search") {
				n.Indices.Search = nil
			}
		}
		if wantsMetric(metrics, "thread_pool") {
			pool := answers[i].Pool
			n.ThreadPool = map[string]any{"search": poolStats{
				Threads:   pool.Workers,
				Queue:     pool.Queued,
				Active:    pool.Active,
				Rejected:  pool.Rejected,
				Largest:   pool.Workers,
				Completed: pool.Completed,
			}}
		}
		nodes[m.ID] = n
	}
	return c.replyNodes(nodes, failures)
}

type poolStats struct {
	Threads   int    `json:"threads"`
	Queue     int    `json:"queue"`
	Active    int    `json:"active"`
	Rejected  uint64 `json:"rejected"`
	Largest   int    `json:"largest"`
	Completed uint64 `json:"completed"`
}

// host returns the host of host:port, or the whole string if it has no port.
func host(address string) string {
	if h, _, err := net.SplitHostPort(address); err == nil {
		return h
	}
	return address
}
