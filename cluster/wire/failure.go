package wire

import "github.com/wlmsim/wlmsim/cluster"

// Kinds of shard failures, in addition to those of package cluster.
const (
	// ShardNotFound means that the shard is on another node, or its index has no such shard.
	ShardNotFound cluster.Kind = "shard_not_found_exception"
	// NodeNotConnected means that the shard's node is unknown or unreachable, so that the request was not sent.
	NodeNotConnected cluster.Kind = "node_not_connected_exception"
	// NodeDisconnected means that the connection to the shard's node was lost while the request was in flight.
	NodeDisconnected cluster.Kind = "node_disconnected_exception"
	// TimeExceeded means that the search's timeout stopped the work on the shard, and the search allows
	// no partial results.
	TimeExceeded cluster.Kind = "query_phase_execution_exception"
	// TimedOut means that the shard's node did not respond in time.
	TimedOut cluster.Kind = "timeout_exception"
	// ContextMissing means that the shard has no reader context for the scroll or point in time. The
	// context was freed or has expired, or the node was restarted.
	ContextMissing cluster.Kind = "search_context_missing_exception"
	// BadAnswer means that the response of the shard's node does not match the request.
	BadAnswer cluster.Kind = "transport_serialization_exception"
)

// IsConnectionFailure reports whether a kind is [NodeNotConnected] or [NodeDisconnected].
func IsConnectionFailure(kind cluster.Kind) bool {
	return kind == NodeNotConnected || kind == NodeDisconnected
}
