package cluster

import (
	"errors"
	"fmt"
)

// Kind is the type of an [Error], named as in OpenSearch's responses. Package
// rest maps it to an HTTP status.
type Kind string

// The kinds of errors.
const (
	// IllegalArgument: the request is invalid (400).
	IllegalArgument Kind = "illegal_argument_exception"
	// Parsing: the body cannot be parsed (400).
	Parsing Kind = "parsing_exception"
	// Validation: a rule is invalid (400).
	Validation Kind = "validation_exception"
	// ResourceNotFound: there is no group or rule with this name or id (404).
	ResourceNotFound Kind = "resource_not_found_exception"
	// IndexNotFound: there is no index with this name (404).
	IndexNotFound Kind = "index_not_found_exception"
	// ResourceExists: an index with this name exists (400).
	ResourceExists Kind = "resource_already_exists_exception"
	// InvalidIndexName: an index cannot have this name (400).
	InvalidIndexName Kind = "invalid_index_name_exception"
	// InvalidSetting: there is no setting with this name (400).
	InvalidSetting Kind = "settings_exception"
	// IllegalState: the request is not allowed in the current state (500).
	IllegalState Kind = "illegal_state_exception"
	// NullPointer: a required field is missing, which is a null pointer exception
	// in OpenSearch (500).
	NullPointer Kind = "null_pointer_exception"
	// TooMany: a limit is reached (429).
	TooMany Kind = "rejected_execution_exception"
	// ClusterBlock: the node has no leader or has not caught up (503).
	ClusterBlock Kind = "cluster_block_exception"
	// NotDiscovered: no leader was found in time (503).
	NotDiscovered Kind = "cluster_manager_not_discovered_exception"
	// OutcomeUnknown: the leader was lost during a command, which may have been
	// committed (503).
	OutcomeUnknown Kind = "process_cluster_event_timeout_exception"
	// QueueTimeout: the command waited too long behind earlier ones, and is never
	// committed (503). A response shows it with the type of OutcomeUnknown, as OpenSearch does.
	QueueTimeout Kind = "queue_timeout"
	// ConnectFailed: no node of a remote cluster is reachable (500).
	ConnectFailed Kind = "connect_transport_exception"
	// NoSuchRemote: the remote cluster of a scroll or a point in time was removed (404).
	NoSuchRemote Kind = "no_such_remote_cluster_exception"
)

// Error is an error with a kind and a message for the client. It keeps both when
// it is sent to another node.
type Error struct {
	Kind   Kind   `json:"type"`
	Reason string `json:"reason"`
}

// Error returns the reason.
func (e *Error) Error() string { return e.Reason }

// Errorf returns an [Error] with a formatted reason.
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
