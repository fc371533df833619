package recording

import (
	"net/http"
	"strings"
	"time"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/sim/internal/load"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// event is a search, an update or a fault. A copy is a snapshot, since nothing that it points to changes.
type event struct {
	from, to time.Duration // start and end, since the start of the recording
	ended    bool          // whether to and response are set
	node     string        // the node that received the request, or that is down or paused
	response load.Response
	version  uint64 // the cluster state version on a search's node at its start, or the result of an update

	request     *request      // nil unless it is a search
	gaveUpAfter time.Duration // how long the client of a search waited, if it gave up

	command cluster.Command // nil unless it is an update
	applied *cluster.State  // the node's state after an acknowledged update that preceded all searches and faults

	fault *fault // nil unless it is a fault
}

// fault is an injected fault, and the cluster just before it.
type fault struct {
	scenario.Action
	leader   string
	counters []counter // the last counters of a node that goes down, and so loses them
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

// isInvalid reports whether a status blames the request.
func isInvalid(status int) bool { return status/100 == 4 && status != http.StatusTooManyRequests }
