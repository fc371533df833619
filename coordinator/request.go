package coordinator

import (
	"time"

	"github.com/wlmsim/wlmsim/cluster"
)

// MaxTrackedHits is the maximum of [Response.Total], OpenSearch's default for
// track_total_hits.
const MaxTrackedHits = 10000

// Request is a search, a count, or the next page of a scroll. The user and roles are passed separately,
// in the context; see [wlm.WithPrincipal].
type Request struct {
	// ID names the search in probe events and in messages between nodes. If it is empty, the coordinator
	// assigns a number.
	ID string
	// OpaqueID is the X-Opaque-Id header, with which a client labels its request. The tasks API shows it.
	OpaqueID string
	// Index has comma-separated names and patterns. If it is empty, all indices are searched.
	Index string
	// Options says how Index is resolved.
	Options cluster.IndexOptions
	// GroupHeader is the workload group ID from the request's workloadGroupId header, or "".
	GroupHeader string
	// Query is the search's query in canonical form, so that equal queries have equal bytes. The caller
	// must not change it until the search returns.
	Query []byte
	// From and Size select the range of hits to return. A count ignores them.
	From, Size int
	// ServiceTime is how long the search of each shard occupies a worker. If it is negative, each shard
	// draws its time from Service, or from its index's distribution if Service is the zero value.
	ServiceTime time.Duration
	Service     cluster.ServiceTime
	// SlowestShard, if positive, replaces the service time of one of the shards, to simulate a straggler.
	SlowestShard time.Duration
	// MinDuration, if positive, is how long a search takes at least from its admission, unless it has no shard, or
	// one fails or times out. It lets a replay reproduce a logged duration wherever the shards are.
	MinDuration time.Duration
	// AllowPartial lets the search succeed although some shards fail. If it is nil, the cluster's
	// setting decides.
	AllowPartial *bool
	// Count makes this a _count request: the response has the number of matching documents, but no hits.
	Count bool
	// DFS selects the search type dfs_query_then_fetch.
	DFS bool

	// Stored names the indices that hold real documents; see package documents. Their shards are
	// searched as usual, but the synthetic hits that data nodes generate are left out of the response,
	// so that the caller can supply real ones.
	Stored []string

	// Preference and Routing select shards; see [ParsePreference]. If both are empty, all shards are
	// searched.
	Preference, Routing string

	// The search's workload group can also set the next four fields; "Policy 2" in the package
	// documentation says which value wins. Zero means that the request does not set the field.
	Timeout             time.Duration // Timeout limits the work on each shard; a negative one means none.
	CancelAfter         time.Duration // CancelAfter limits the whole search; a negative one means never.
	MaxConcurrentShards int           // MaxConcurrentShards limits concurrent shard requests per node.
	BatchedReduce       int           // BatchedReduce is the batch size of the reduce phase.

	// FullRoundTrips is ccs_minimize_roundtrips=false: this node searches remote shards itself.
	FullRoundTrips bool
	// WantDocuments makes remote clusters send the stored documents of the searched indices, in place of
	// synthetic hits.
	WantDocuments bool
	// Alias is empty unless another cluster has sent the search. It is then the alias under which the
	// sender has configured this cluster as a remote.
	Alias string

	// Lookups are the query's terms lookups. Each runs as a nested search before any shard of this
	// search is queried.
	Lookups []Lookup

	// Scroll, if positive, is the keep-alive of a scroll. Without ScrollID, the search opens a new
	// scroll. With ScrollID, it returns the next page of that scroll, whose keep-alive Scroll can extend
	// but not shorten. Of the fields above, only ID, OpaqueID, GroupHeader, SlowestShard and AllowPartial
	// then apply.
	Scroll   time.Duration
	ScrollID string
	// PointID selects a point in time to search instead of Index. KeepAlive, if positive, renews the
	// keep-alive of that point in time.
	PointID   string
	KeepAlive time.Duration
}

func (r *Request) check() error {
	switch {
	case r.From < 0:
		return cluster.Errorf(cluster.IllegalArgument, "[from] parameter cannot be negative but was [%d]", r.From)
	case r.Size < 0:
		return cluster.Errorf(cluster.IllegalArgument, "[size] parameter cannot be negative, found [%d]", r.Size)
	}
	return nil
}

// Lookup is a terms lookup whose terms come from another query. That query runs as a nested search,
// which must finish before the outer search continues.
type Lookup struct {
	Index   string
	Query   []byte
	Routing string
	// ServiceTime is the service time of each shard. If it is negative, the time is drawn from the
	// index's distribution.
	ServiceTime time.Duration
	Lookups     []Lookup // The lookup's query may have nested searches of its own.
}

// Response is the result of a completed search.
type Response struct {
	Took     time.Duration
	TimedOut bool   // TimedOut reports that the work on some shard was cut short.
	Group    string // Group is the ID of the search's group.
	Permit   bool   // Permit reports whether the search held a permit.
	Shards   ShardSummary
	Total    int64  // Total counts the matching documents, up to MaxTrackedHits.
	Relation string // Relation is "eq", or "gte" if more than Total documents match.
	MaxScore float64
	Hits     []Hit
	Count    int64 // Count is the exact number of matching documents.

	ScrollID     string // ScrollID is the ID with which to request a scroll's next page, or "".
	PointID      string // PointID names the point in time that was searched, if any.
	ReducePhases int

	// Clusters counts the searched and skipped clusters. It is nil unless the search names a remote cluster.
	Clusters *ClusterSummary
	// SkippedClusters has the aliases of the clusters that failed and were ignored because of
	// skip_unavailable.
	SkippedClusters []string
	// Documents has the stored documents of each remote index, if [Request.WantDocuments] was set.
	Documents map[string][]byte
}

// Hit is one matching document.
type Hit struct {
	Index string  `json:"_index"`
	ID    string  `json:"_id"`
	Score float64 `json:"_score"`
}

// ShardSummary counts the shards of a search. Total is Successful plus Failed; a skipped shard also
// counts as successful.
type ShardSummary struct {
	Total      int            `json:"total"`
	Successful int            `json:"successful"`
	Skipped    int            `json:"skipped"`
	Failed     int            `json:"failed"`
	Failures   []ShardFailure `json:"failures,omitempty"` // Failures is sorted by index, then by shard.
}

// ShardFailure is a failed shard and its error.
type ShardFailure struct {
	Shard          int    `json:"shard"`
	Index          string `json:"index"`
	Node           string `json:"node"`
	*cluster.Error `json:"reason"`
	// Unavailable is true if the shard had no usable copy when the search began: the nodes of its copies had been
	// removed, were still starting, or did not match the preference. OpenSearch counts such a shard neither as
	// successful nor as failed.
	Unavailable bool `json:"unavailable,omitzero"`
	// NodeRemoved is true if the coordinator sent no request for the shard, because it took Node for removed from the
	// cluster. The error's kind does not show that, since it has other causes too.
	NodeRemoved bool `json:"-"`
}
