package fastmodel

import (
	"net/http"

	"github.com/wlmsim/wlmsim/sim/internal/player/load"
)

// disconnect handles a client that gives up waiting for its search. The client's attempt ends now, but
// the search keeps its permit until the nodes have stopped working on it.
func (s *search) disconnect() {
	if !s.done {
		s.disconnected = true
		s.request.endAttempt(load.Response{Disconnected: true})
		s.cancel()
	}
}

// cancel cancels a search, unless it has ended or is already cancelled. A search that is still waiting
// for another node to grant it a shared permit has sent no work to any node yet. [search.admit]
// completes the cancellation of such a search when that wait is over.
func (s *search) cancel() {
	if s.done || s.cancelled {
		return
	}
	s.cancelled = true
	if s.lastTask != nil {
		s.cancelTasks()
	}
}

// cancelTasks sends a cancellation for each task that was sent and whose response has not arrived.
// The search keeps its permit until the tasks' nodes have confirmed all cancellations.
func (s *search) cancelTasks() {
	for t := s.lastTask; t != nil; t = t.previous {
		if t.state == unsent || t.state == ended && t.responseAt <= s.now {
			continue
		}
		if t.state != ended {
			t.addInFlight(-1)
		}
		s.unconfirmedCancels++
		s.after(s.latency(s.coordinator, t.target), eventFunc(func() { t.target.cancel(t) }))
	}
	if s.unconfirmedCancels == 0 { // No request is in flight, so there is no confirmation to wait for.
		s.end(http.StatusInternalServerError)
	}
}

// confirmCancel tells the coordinator that a cancelled task has left its node's search pool. The
// last confirmation ends the search.
func (t *task) confirmCancel() {
	t.state = ended
	s := t.search
	s.after(s.latency(t.target, s.coordinator), eventFunc(func() {
		s.unconfirmedCancels--
		if s.unconfirmedCancels == 0 {
			s.end(http.StatusInternalServerError)
		}
	}))
}
