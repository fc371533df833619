package recording

import (
	"net/http"
	"strings"
	"time"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/sim/internal/player/load"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// event is a search, an update of the cluster state, or a fault. A shallow copy is unaffected by later changes to
// the event, because the values that its fields point to never change.
type event struct {
	from, to time.Duration // start and end, since the start of the recording
	ended    bool          // whether to and response are set
	node     string        // the node that received the request, or that is down or paused
	response load.Response
	// version is a version of the cluster state. For a search, it is the version that the node had when the search
	// began. For an acknowledged update, it is the version that the update produced.
	version uint64

	request     *request      // nil unless it is a search
	gaveUpAfter time.Duration // how long the client of a search waited, if it gave up
	waited      time.Duration // how long a search waited in a request queue

	command cluster.Command // nil unless it is an update
	// applied is the node's cluster state after an acknowledged update. It is set only if the update ended before
	// the first search or fault; see [journal.advanceInitialState].
	applied *cluster.State
	resent  bool // whether the node sent the update again, because the leader's process had ended

	fault *fault // nil unless it is a fault
}

// isInvalidUpdate reports whether an update was invalid, and so has changed nothing. An update that was sent again
// never counts as invalid, because its first copy may have taken effect: a deletion then gets 404.
func (e *event) isInvalidUpdate() bool { return isInvalid(e.response.Status) && !e.resent }

// fault is an injected fault, with what the replay needs to know about the cluster just before that fault.
type fault struct {
	scenario.Action
	leader   string
	counters []counter // the counters of a node that crashes or leaves, read just before it loses them
}

func (f *fault) stopsNode() bool { return f.Crash != nil || f.Leave != nil }

// delaysSearches reports whether a search can have to wait for the fault. A delay of the applier, which
// applies cluster states, blocks no search.
func (f *fault) delaysSearches() bool {
	delaysApplier := f.Delay != nil && strings.HasPrefix(string(f.Delay.Step), "applier.")
	return !f.stopsNode() && !delaysApplier
}

// withDuration returns a copy of the fault's action with a duration.
func (f *fault) withDuration(d scenario.Duration) scenario.Action {
	a := scenario.Action{
		Crash: clone(f.Crash), Leave: clone(f.Leave), Pause: clone(f.Pause), Link: clone(f.Link), Delay: clone(f.Delay),
	}
	a.Lasting().For = d
	return a
}

func clone[T any](p *T) *T {
	if p == nil {
		return nil
	}
	return new(*p)
}

// isInvalid reports whether an HTTP status says that the request was invalid: any 4xx except 429.
func isInvalid(status int) bool { return status/100 == 4 && status != http.StatusTooManyRequests }
