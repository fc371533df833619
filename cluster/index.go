package cluster

import (
	"fmt"
	"strings"
)

// MaxShards is the maximum number of shards of an index, as in OpenSearch.
const MaxShards = 1024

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
