package cluster

import (
	"slices"
)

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
