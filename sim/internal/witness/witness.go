package witness

import (
	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/task"
	"github.com/wlmsim/wlmsim/coordinator/rest"
	"github.com/wlmsim/wlmsim/wlm"
)

// Optional has the optional methods of one witness. They come in four sets, since a witness may have only
// some. A field is nil if the witness lacks any method of that set.
type Optional struct {
	Requests  Requests
	Verdicts  Verdicts
	Losses    Losses
	Transport Transport
}

// Complete is a witness with every set of [Optional].
type Complete interface {
	Requests
	Verdicts
	Losses
	Transport
}

// OptionalOf returns the optional methods that w has.
func OptionalOf(w any) (o Optional) {
	o.Requests, _ = w.(Requests)
	o.Verdicts, _ = w.(Verdicts)
	o.Losses, _ = w.(Losses)
	o.Transport, _ = w.(Transport)
	return o
}

// Requests watches what clients' requests cause: changes of the cluster state, cancellations of tasks, and messages
// about shared permits.
type Requests interface {
	// Proposed is called with the outcome of a cluster state change that has passed this node's own checks, unless
	// the client has stopped waiting for it.
	Proposed(cluster.Command, *rest.Result, error)
	// TasksCancelled is called with the tasks that a client's request has cancelled.
	TasksCancelled([]task.Info)
	// SendingPermitMessage is called before the request for a shared permit, or its release, is sent to
	// another node. responded is called if this node reads a successful response to it.
	SendingPermitMessage(owner string, r wlm.SharedRequest, release bool) (responded func())
}

// Verdicts watches failure detection.
type Verdicts interface {
	// FoundSilent is called when this node declares an unresponsive node dead, although that node is already
	// removed from this node's cluster state.
	FoundSilent(node string)
}

// Losses watches the requests that the network loses.
type Losses interface {
	// RequestLost is called when the transport fails a shard request or a release, although this node still
	// considers its receiver alive.
	RequestLost(to string, request any)
}

// Transport watches what the transport does with the messages about shared permits.
type Transport interface {
	// TransportingPermitMessage is called when the transport gets the request for a shared permit, or its
	// release. ended is called once: with nil if the owner has responded, with [context.Canceled] if the
	// node has stopped waiting, and otherwise with the transport's error.
	TransportingPermitMessage(owner string, r wlm.SharedRequest, release bool) (ended func(error))
	// HandlingRelease is called when the transport delivers the release of a shared permit. handled is called when
	// the release's handler has returned.
	HandlingRelease(r wlm.SharedRequest) (handled func())
}
