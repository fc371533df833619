package coordinator

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/task"
	"github.com/wlmsim/wlmsim/cluster/wire"
)

// SearchFailed is the value of the field "type" when a [SearchError] is sent to an HTTP client.
const SearchFailed cluster.Kind = "search_phase_execution_exception"

// These are the values of [SearchError.Reason], in OpenSearch's wording.
const (
	AllShardsFailed = "all shards failed"
	PartialFailure  = "Partial shards failure" // Some shards failed, and partial results were not allowed.
)

// OpenSearch's names of the phases, for [SearchError.Phase].
const phaseDFS, phaseQuery, phaseFetch = "dfs", "query", "fetch"

// SearchError is the error of a search if all shards failed, if some did and
// partial results were not allowed, or if the coordinator could not merge their results.
type SearchError struct {
	Phase    string // Phase is dfs, query, fetch or create_pit.
	Reason   string // Reason is AllShardsFailed, PartialFailure or names the missing shards. It is empty if Cause is set.
	Failures []ShardFailure
	Cause    *cluster.Error // Cause says why the results could not be merged.
}

// Error returns the message of e.Cause if that is set, and otherwise e.Reason followed by the first
// shard failure.
func (e *SearchError) Error() string {
	if e.Cause != nil {
		return e.Cause.Reason
	}
	return fmt.Sprintf("%s: %s", e.Reason, e.Failures[0].Reason)
}

// Unwrap returns e.Cause, if it is set, followed by the error of each failed shard. Unavailable shards come last,
// since they are the cause of the search's status only if no other shard has failed.
func (e *SearchError) Unwrap() (causes []error) {
	if e.Cause != nil {
		causes = append(causes, e.Cause)
	}
	var unavailable []error
	for _, f := range e.Failures {
		if f.Unavailable {
			unavailable = append(unavailable, f.Error)
		} else {
			causes = append(causes, f.Error)
		}
	}
	return append(causes, unavailable...)
}

// errPanicked is the error of a search that panicked. The client does not get the
// panic's text, which may contain data of other users; it is in the node's log.
var errPanicked = cluster.Errorf(cluster.IllegalState, "the search ended unexpectedly; see the node's log")

func errClosing(node string) *cluster.Error {
	return cluster.Errorf(cluster.ClusterBlock, "node [%s] is closing", node)
}

// errCancelled returns the error of a search whose context has ended.
func errCancelled(ctx context.Context, search string) error {
	return fmt.Errorf("search [%s] was cancelled: %w", search, context.Cause(ctx))
}

// errInterrupted returns the error of an admitted search whose context has ended. If its task
// was cancelled during the query phase, the error is OpenSearch's: the search fails in that
// phase if no shard had responded, and otherwise in the fetch phase.
func (s *search) errInterrupted(ctx context.Context) error {
	cause, ok := errors.AsType[*cluster.Error](context.Cause(ctx))
	results, failures := collectResults(s.interruptedCalls)
	switch {
	case !ok || cause.Kind != task.Cancelled:
		return errCancelled(ctx, s.name)
	case s.cross != nil && len(results) > 0 && len(failures) == 0:
		// Cancellation does not reach remote clusters, so all shards may have succeeded despite it.
		return &SearchError{Phase: phaseFetch, Cause: cluster.Errorf(task.Cancelled, "request has been terminated")}
	case len(failures) == 0: // no shard was interrupted
		return errCancelled(ctx, s.name)
	case len(results) > 0:
		return &SearchError{Phase: phaseFetch, Cause: cause}
	}
	for i := range failures {
		failures[i].Error = cause
	}
	return &SearchError{Phase: phaseQuery, Reason: AllShardsFailed, Failures: failures}
}

// failureOf converts the error of a request to a node into the failure that is reported for each of the
// request's shards. Any error other than a [cluster.Error] counts as a lost connection.
func failureOf(node string, err error) *cluster.Error {
	if e, ok := errors.AsType[*cluster.Error](err); ok {
		return e
	}
	return cluster.Errorf(wire.NodeNotConnected, "[%s] %v", node, err)
}

func shardFailureOn(node string, shard wire.ShardID, err *cluster.Error) ShardFailure {
	return ShardFailure{Shard: shard.Shard, Index: shard.Index, Node: node, Error: err}
}

func sortFailures(failures []ShardFailure) {
	slices.SortFunc(failures, func(a, b ShardFailure) int {
		return cmp.Or(cmp.Compare(a.Index, b.Index), cmp.Compare(a.Shard, b.Shard))
	})
}
