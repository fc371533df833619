package player

import (
	"cmp"
	"fmt"
	"net/http"
	"sync"
	"sync/atomic"

	"github.com/wlmsim/wlmsim/sim/scenario"
)

// Effect records what a step did. It begins as "nothing", and one hit in any repetition, on any
// node or in any schedule is enough. Hit does nothing on a nil Effect.
type Effect struct {
	hit      atomic.Bool
	expected atomic.Bool // an expectation beside the request checks for its failure

	mu sync.Mutex
	reasons
}

// reasons say why a step fell short. Each is the first in sort order of those that were given,
// so that it does not depend on which goroutine came first.
type reasons struct{ missed, failure, impossible, partly string }

// Hit records that the step took effect.
func (e *Effect) Hit() {
	if e != nil && !e.hit.Load() {
		e.hit.Store(true)
	}
}

// WasHit reports whether the step took effect.
func (e *Effect) WasHit() bool { return e.hit.Load() }

// Miss records why the step had no effect, in case it gets no hit.
func (e *Effect) Miss(format string, args ...any) { e.note(&e.missed, fmt.Sprintf(format, args...)) }

// Partly records that a part of the step had no effect, whatever its hits.
func (e *Effect) Partly(format string, args ...any) { e.note(&e.partly, fmt.Sprintf(format, args...)) }

// Impossible records that the step could not start. A run reports that as an inconclusive check.
func (e *Effect) Impossible(err error) { e.note(&e.impossible, err.Error()) }

// Done records a hit, or the error as a miss.
func (e *Effect) Done(err error) {
	if err == nil {
		e.Hit()
	} else {
		e.Miss("%v", err)
	}
}

// Responded records the response to a request. A search has had its effect if a node has taken
// it up, however it ended: results count those outcomes. A request whose client was disconnected
// on purpose has not failed either.
func (e *Effect) Responded(a *scenario.Action, r scenario.Answer) {
	invalid := r.Status/100 == 4 && r.Status != http.StatusTooManyRequests
	switch {
	case r.Status == http.StatusOK, r.Error.Reason == gaveUp, a.Search != nil && !invalid && r.Error.Reason != refused:
		e.Hit()
	case r.Status == 0:
		e.note(&e.failure, "no response, "+r.Error.Reason)
	default:
		e.note(&e.failure, fmt.Sprintf("status %d, %s", r.Status, cmp.Or(r.Error.Reason, r.Error.Type, http.StatusText(r.Status))))
	}
}

func (e *Effect) note(reason *string, text string) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if *reason == "" || text < *reason {
		*reason = text
	}
}

func (e *Effect) reasonsSoFar() reasons {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.reasons
}
