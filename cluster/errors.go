package cluster

import (
	"errors"
	"fmt"
)

// Kind is the type of an [Error], named as in OpenSearch's responses. Package
// rest maps it to an HTTP status.
type Kind string

// An [Error] has one of these kinds. The number in parentheses is the HTTP status of the response.
const (
	// IllegalArgument means that the request is invalid (400).
	IllegalArgument Kind = "illegal_argument_exception"
	// Parsing means that the request body cannot be parsed (400).
	Parsing Kind = "parsing_exception"
	// Validation means that an auto-tagging [Rule] is invalid, or that a request would exceed the
	// cluster's maximum number of shards (400).
	Validation Kind = "validation_exception"
	// ResourceNotFound means that there is no group or rule with this name or ID (404).
	ResourceNotFound Kind = "resource_not_found_exception"
	// IndexNotFound means that there is no index with this name (404).
	IndexNotFound Kind = "index_not_found_exception"
	// ResourceExists means that an index with this name exists (400).
	ResourceExists Kind = "resource_already_exists_exception"
	// InvalidIndexName means that an index cannot have this name (400).
	InvalidIndexName Kind = "invalid_index_name_exception"
	// InvalidSetting means that there is no setting with this name (400).
	InvalidSetting Kind = "settings_exception"
	// IllegalState means that the request is not allowed in the current cluster state (500).
	IllegalState Kind = "illegal_state_exception"
	// NullPointer means that a required field is missing, which is a null pointer exception in OpenSearch (500).
	NullPointer Kind = "null_pointer_exception"
	// TooMany means that the request is rejected because a limit is reached, such as a workload group's
	// resource limit or the maximum number of rules (429).
	TooMany Kind = "rejected_execution_exception"
	// ClusterBlock means that the cluster cannot serve the request yet, for example because the node
	// knows no leader or has not caught up with the leader's state (503).
	ClusterBlock Kind = "cluster_block_exception"
	// NotDiscovered means that no leader was found in time (503).
	NotDiscovered Kind = "cluster_manager_not_discovered_exception"
	// OutcomeUnknown means that the leader was lost during a command, which may have been committed (503).
	OutcomeUnknown Kind = "process_cluster_event_timeout_exception"
	// QueueTimeout means that the command waited too long behind earlier ones, and is never committed
	// (503). A response shows it with the type of OutcomeUnknown, as OpenSearch does.
	QueueTimeout Kind = "queue_timeout"
	// ConnectFailed means that no node of a remote cluster is reachable (500).
	ConnectFailed Kind = "connect_transport_exception"
	// NoSuchRemote means that the remote cluster of a scroll or a point in time was removed (404).
	NoSuchRemote Kind = "no_such_remote_cluster_exception"
)

// Error is an error with a kind and a message for the client. It keeps both when
// it is sent to another node.
type Error struct {
	Kind   Kind   `json:"type"`
	Reason string `json:"reason"`
}

// Error returns e.Reason, the message for the client.
func (e *Error) Error() string { return e.Reason }

// Errorf returns an [Error] of the given kind, whose Reason is formatted as by [fmt.Sprintf].
func Errorf(kind Kind, format string, args ...any) *Error {
	return &Error{Kind: kind, Reason: fmt.Sprintf(format, args...)}
}

// KindOf returns the kind of the [Error] in err's chain, or "" if there is none.
func KindOf(err error) Kind {
	if e, ok := errors.AsType[*Error](err); ok {
		return e.Kind
	}
	return ""
}
