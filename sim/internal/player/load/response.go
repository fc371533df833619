package load

import (
	"errors"
	"net/http"
	"strings"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/coordinator"
	"github.com/wlmsim/wlmsim/coordinator/rest"
	"github.com/wlmsim/wlmsim/sim/internal/outcome"
	"github.com/wlmsim/wlmsim/sim/scenario"
	"github.com/wlmsim/wlmsim/wlm"
)

// Response is how an attempt ended on its node.
type Response struct {
	Status    int  // 0 if the connection was refused or broke
	Throttled bool // over a concurrency limit; not every 429 means that
	Contended bool // rejected by the coordinator for a resource limit
	// Cause is the exact cause of a 429, if the error states it, and otherwise 0.
	Cause        outcome.Outcome
	Partial      bool // some shards failed, or a remote cluster was skipped
	TimedOut     bool // the search's timeout cut the work on some shard short
	Disconnected bool // the client had stopped waiting

	// Items has the responses to the items of a multi-search with status 200. It is a pointer, which keeps
	// Response small and comparable.
	Items *[]Response
}

// Outcome returns the outcome of a request whose last attempt has this response.
func (r Response) Outcome() outcome.Outcome {
	switch {
	case r.Disconnected:
		return outcome.Cancelled
	case r.Status == http.StatusOK && r.Partial && r.TimedOut:
		return outcome.PartialTimedOut
	case r.Status == http.StatusOK && r.Partial:
		return outcome.Partial
	case r.Status == http.StatusOK && r.TimedOut:
		return outcome.TimedOut
	case r.Status == http.StatusOK:
		return outcome.Served
	case r.Status != http.StatusTooManyRequests:
		return errorWith(r.Status)
	case r.Cause != 0:
		return r.Cause
	case r.Throttled:
		return outcome.Throttled
	case r.Contended:
		return outcome.Contended
	}
	return outcome.Rejected
}

// errorWith returns the outcome for a status other than 200 and 429.
func errorWith(status int) outcome.Outcome {
	switch status {
	case 0:
		return outcome.NoResponse
	case http.StatusBadRequest:
		return outcome.Status400
	case http.StatusForbidden:
		return outcome.Status403
	case http.StatusNotFound:
		return outcome.Status404
	case http.StatusInternalServerError:
		return outcome.Status500
	case http.StatusServiceUnavailable:
		return outcome.Status503
	}
	return outcome.Failed
}

// Served returns the response to a search that a node in this process has served.
func Served(r *coordinator.Response) Response {
	return Response{Status: http.StatusOK, Partial: r.Shards.Failed+len(r.SkippedClusters) > 0, TimedOut: r.TimedOut}
}

// ResponseTo returns the response to a search that a node in this process has ended with an error.
func ResponseTo(err error) Response {
	// Do not build the error's text for a throttled search. That would take most of an overloaded run's time.
	if rejection, throttled := errors.AsType[*wlm.Rejection](err); throttled {
		r := Response{Status: http.StatusTooManyRequests, Throttled: true, Cause: outcome.OwnerUnavailable}
		switch {
		case rejection.QueueFull:
			r.Cause = outcome.QueueFull
		case rejection.OwnerReply == "":
			r.Cause = outcome.NodeLimit
		case rejection.OwnerReply == wlm.SharedFull:
			r.Cause = outcome.SharedLimit
		}
		return r
	}
	status, kind, reason := rest.Explain(err) // The error may be a remote cluster's 429.
	root := failure{}
	if first, ok := errors.AsType[*cluster.Error](err); ok {
		root = failure{string(first.Kind), first.Reason}
	}
	return responseOf(status, failure{kind, reason}, root)
}

// OutcomeOf returns the outcome of a step's search, as far as its status and its error tell. A 429 from a shard has no
// known cause, since the step does not keep the errors of shards.
func OutcomeOf(a scenario.Answer) outcome.Outcome {
	return responseOf(a.Status, failure(a.Error), failure{}).Outcome()
}

// failure is an error in a response.
type failure struct{ Type, Reason string }

// begins reports whether the error has the type of a 429, and a reason that begins with prefix. Concurrency
// limits, resource limits and full pools have the same error type, so only the reason distinguishes them.
func (f failure) begins(prefix string) bool {
	return f.Type == string(cluster.TooMany) && strings.HasPrefix(f.Reason, prefix)
}

// nodeLevelText begins the message of a throttled search under the profiles that model the pull request which
// added throttling to OpenSearch.
const nodeLevelText = "Node-level workload group throttle"

// responseOf classifies a response by its error. top is the response's own error. If shards failed, root is the
// error of the first failed shard. All code that counts HTTP responses gets the cause of a 429 from here, whatever
// the profile.
func responseOf(status int, top, root failure) Response {
	r := Response{Status: status}
	switch {
	case top.begins("Request throttled"), top.begins(nodeLevelText):
		r.Throttled, r.Cause = true, limitIn(top.Reason)
	case top.begins("WorkloadGroup "):
		r.Contended = true
	case root.begins("WorkloadGroup "):
		r.Cause = outcome.ShardContended
	case top.begins("rejected execution of "), root.begins("rejected execution of "):
		r.Cause = outcome.FullPool
	}
	return r
}

// limitIn returns the outcome for the limit that a throttled search's error message names, such as
// [outcome.NodeLimit]. It reads only what follows the last bracket, because the name of a group or user can be any
// text.
func limitIn(reason string) outcome.Outcome {
	switch limits := reason[strings.LastIndexByte(reason, ']')+1:]; {
	case strings.Contains(limits, "could not check its shared limit"):
		return outcome.OwnerUnavailable
	case strings.Contains(limits, wlm.QueueFullText):
		return outcome.QueueFull
	case strings.Contains(limits, "shared limit"):
		return outcome.SharedLimit
	case strings.Contains(limits, "per-node limit"), strings.HasPrefix(limits, nodeLevelText):
		return outcome.NodeLimit
	}
	return outcome.Throttled
}

// These are the error reasons of a step's request that gets no response.
const (
	ReasonRefused = "connection refused" // The client could not connect to the node.
	ReasonGaveUp  = "the client gave up" // The client disconnected before the response.
)
