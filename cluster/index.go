package cluster

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// MaxShards is the maximum number of shards of an index, as in OpenSearch.
const MaxShards = 1024

// Role is an OpenSearch node role, which decides what work a node does.
type Role string

// The roles of a node.
const (
	Manager Role = "cluster_manager" // A cluster manager is a Raft voter.
	Data    Role = "data"            // A data node holds shards.

	// CoordinatingOnly configures a node without roles. As in OpenSearch, the cluster state and the HTTP
	// API show an empty list of roles for such a node.
	CoordinatingOnly Role = "coordinating_only"
)

// Node is a member of the cluster. It is added when it joins and removed when it
// leaves, but not when it is unreachable.
type Node struct {
	Name  string `json:"name"` // Name is unique in the cluster.
	ID    string `json:"id"`   // ID has 22 URL-safe characters, and stays the same after a restart.
	Roles []Role `json:"roles"`
	// Left is true while the leader considers the node dead. Other nodes then take over its shared
	// buckets, which count the permits of cluster-wide limits. The leader sets Left only while some
	// group has a shared_limit, or is about to get one.
	Left bool `json:"left,omitempty"`
	// Started is when the node's process started, in epoch nanoseconds, or 0 if unknown. Like OpenSearch's
	// ephemeral ID, it reveals a restart. It is updated reliably only while some group has a shared limit.
	Started int64 `json:"started,omitempty"`
}

// Has reports whether the node has a role.
func (n *Node) Has(role Role) bool { return slices.Contains(n.Roles, role) }

// Index is the metadata of an index. Its primary shards stay on the nodes that they get at its creation.
type Index struct {
	Name        string      `json:"name"`
	UUID        string      `json:"uuid"`
	ServiceTime ServiceTime `json:"service_time"`
	// CPU is the fraction of one processor that a shard uses while it is searched.
	CPU float64 `json:"cpu,omitempty"`
	// Memory is the fraction of a node's memory that the search of a shard uses.
	Memory float64 `json:"memory,omitempty"`
	// ShardNodes[i] is the name of the node that holds the primary of shard i.
	ShardNodes []string `json:"shard_nodes"`
	// Replicas is the number of replicas per shard that the client requested.
	Replicas int `json:"replicas,omitempty"`
	// ReplicaNodes[i] names the nodes that hold the replicas of shard i. There are fewer than Replicas
	// of them if the cluster had too few data nodes.
	ReplicaNodes [][]string `json:"replica_nodes,omitempty"`
	// CreatedAt is when the index was created, in epoch milliseconds.
	CreatedAt int64 `json:"created_at"`

	// Mapping is the JSON mapping of an index that a client has created. It is "" for an index that the
	// cluster was started with, whose searches return synthetic hits until a document is written to it.
	Mapping string `json:"mapping,omitempty"`
	// Settings has the index settings that have no field of their own in this struct. The keys lack the
	// prefix "index.". A value that is a list is stored as a JSON array.
	Settings map[string]string `json:"settings,omitempty"`
	Aliases  map[string]Alias  `json:"aliases,omitempty"`
}

// Shards returns the number of the index's shards.
func (x *Index) Shards() int { return len(x.ShardNodes) }

// Copies returns the names of the nodes that hold a copy of a shard, starting with the primary's node.
func (x *Index) Copies(shard int) []string {
	copies := []string{x.ShardNodes[shard]}
	if x.ReplicaNodes != nil {
		copies = append(copies, x.ReplicaNodes[shard]...)
	}
	return copies
}

// putIndex adds x to a draft state, or replaces the index of that name. It turns x's empty maps into
// nil, because a snapshot omits them: a node that restores one must get the same state as a node that
// has applied the commands.
func (s *State) putIndex(x *Index) {
	if len(x.Settings) == 0 {
		x.Settings = nil
	}
	if len(x.Aliases) == 0 {
		x.Aliases = nil
	}
	s.indices = with(s.indices, x, indexKey)
}

// Distribution is the distribution of a shard's service times.
type Distribution string

// The distributions of service time.
const (
	Constant    Distribution = "constant"    // Every service time equals Mean.
	Exponential Distribution = "exponential" // Service times average Mean.
	LogNormal   Distribution = "lognormal"   // The percentiles P50 and P99 define the distribution.
	Uniform     Distribution = "uniform"     // Times are between Min and Max.
	Pareto      Distribution = "pareto"      // Times start at Min, and Alpha is the shape.
)

// ServiceTime is the probability distribution of the time that a shard needs for a search. Fields that
// the chosen Distribution does not use are zero. The zero value means that a search takes no time.
type ServiceTime struct {
	Distribution Distribution  `json:"distribution,omitempty"`
	Mean         time.Duration `json:"mean,omitempty"` // JSON has all durations in nanoseconds.
	P50          time.Duration `json:"p50,omitempty"`
	P99          time.Duration `json:"p99,omitempty"`
	Min          time.Duration `json:"min,omitempty"`
	Max          time.Duration `json:"max,omitempty"`
	Alpha        float64       `json:"alpha,omitempty"` // A smaller Alpha gives a heavier tail.
}

// MaxServiceTime is the upper bound for each duration in a [ServiceTime], and for the times drawn from it.
const MaxServiceTime = 24 * time.Hour

// Check returns an error if t is invalid.
func (t ServiceTime) Check() error {
	for _, d := range []time.Duration{t.Mean, t.P50, t.P99, t.Min, t.Max} {
		if d < 0 || d > MaxServiceTime {
			return fmt.Errorf("service time %v is out of range: want 0s to %v", d, MaxServiceTime)
		}
	}
	switch t.Distribution {
	case "", Constant, Exponential:
		return nil
	case LogNormal:
		if t.P50 <= 0 || t.P99 < t.P50 {
			return fmt.Errorf("a lognormal service time needs 0s < p50 <= p99 but p50 was %v and p99 was %v",
				t.P50, t.P99)
		}
		return nil
	case Uniform:
		if t.Max < t.Min {
			return fmt.Errorf("a uniform service time needs min <= max but min was %v and max was %v", t.Min, t.Max)
		}
		return nil
	case Pareto:
		if t.Min <= 0 || !(t.Alpha > 1) {
			return fmt.Errorf(
				"a pareto service time needs min > 0s and alpha > 1 (for a finite mean) but min was %v and alpha was %v",
				t.Min, t.Alpha)
		}
		return nil
	}
	return fmt.Errorf(
		"unknown service time distribution %q: want one of constant, exponential, lognormal, uniform, pareto",
		t.Distribution)
}

// checkIndexName returns OpenSearch's error for an invalid index name.
func checkIndexName(name string) error {
	if why := nameFault(name); why != "" {
		return Errorf(InvalidIndexName, "Invalid index name [%s], %s", name, why)
	}
	return nil
}

// nameFault returns why a name is invalid for an index, or "".
func nameFault(name string) (why string) {
	switch {
	case name == "" || name == "." || name == "..":
		why = "must not be empty, '.' or '..'"
	case len(name) > 255:
		why = fmt.Sprintf("index name is too long, (%d > 255)", len(name))
	case strings.ToLower(name) != name:
		why = "must be lowercase"
	case strings.ContainsAny(name, "\\/*?\"<>| ,#:"):
		why = `must not contain the following characters [ , ", *, \, <, |, ,, >, /, ?, #, :]`
	case strings.ContainsAny(name[:1], "_-+"):
		why = "must not start with '_', '-', or '+'"
	}
	return why
}
