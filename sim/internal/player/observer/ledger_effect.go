package observer

import (
	"cmp"
	"fmt"
	"net/http"
	"sync"
	"sync/atomic"

	"github.com/wlmsim/wlmsim/sim/internal/player/load"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// Effect records whether a scenario step achieved anything, so that the run can warn about a useless
// step, such as a delay that no search ever reached. It is enough for the step to take effect once, in
// any repetition, on any node or in any explored schedule.
type Effect struct {
	hit      atomic.Bool
	expected atomic.Bool // This is set if the request failed and the step's own "expect" checks for that.
	// lackedCPU is set if a put_group step without resource limits has failed because the other groups leave too
	// little CPU for the default limit.
	lackedCPU atomic.Bool

	mu sync.Mutex
	reasons
}

// reasons holds the explanations for a warning about a step: why it had no effect or may have had none, why its
// request failed, why it could not start, why it worked only partly, which nodes it left out, or why a leaving node's
// removal was not confirmed. If a field is given several texts, it keeps the alphabetically first, so that the output
// does not depend on goroutine scheduling.
type reasons struct{ missed, uncertain, failure, impossible, partly, leftOut, unconfirmed string }

// Hit records that the step took effect. It does nothing if e is nil.
func (e *Effect) Hit() {
	if e != nil && !e.hit.Load() {
		e.hit.Store(true)
	}
}

// WasHit reports whether the step took effect.
func (e *Effect) WasHit() bool { return e.hit.Load() }

// didNothing reports whether the step certainly had no effect. That leaves out a request that failed, and a step
// that could not start, which are reported as such.
func (e *Effect) didNothing() bool {
	r := e.reasonsSoFar()
	mayHaveActed := e.WasHit() || cmp.Or(r.partly, r.failure, r.unconfirmed, r.uncertain) != ""
	return !mayHaveActed && (r.missed != "" || r.impossible == "")
}

// Miss records why the step had no effect this time. The reason is reported only if the step never
// takes effect, that is, if [Effect.Hit] is never called.
func (e *Effect) Miss(format string, args ...any) { e.note(&e.missed, fmt.Sprintf(format, args...)) }

// Uncertain is like [Effect.Miss] for a step that has failed, but may take effect all the same.
func (e *Effect) Uncertain(why string) { e.note(&e.uncertain, why) }

// Partly records why a part of the step had no effect. This causes a warning even if the rest of the
// step took effect.
func (e *Effect) Partly(format string, args ...any) { e.note(&e.partly, fmt.Sprintf(format, args...)) }

// LeftOut is like [Effect.Partly] for nodes that the step has skipped. It causes a separate warning, so the step
// can also get a warning about its other nodes.
func (e *Effect) LeftOut(why string) { e.note(&e.leftOut, why) }

// Left is like [Effect.Done] for a "leave" step. err says why the node's removal from the cluster was not
// confirmed. The node stops even then, so the warning says that the step had only part of its effect.
func (e *Effect) Left(err error) {
	e.Done(err)
	if err != nil {
		e.note(&e.unconfirmed, err.Error())
	}
}

// Impossible records that the step could not start. That is normally reported as an inconclusive check.
func (e *Effect) Impossible(err error) { e.note(&e.impossible, err.Error()) }

// Done records that the step took effect if err is nil. Otherwise it records err as the reason why the
// step had no effect.
func (e *Effect) Done(err error) {
	if err == nil {
		e.Hit()
	} else {
		e.Miss("%v", err)
	}
}

// Responded records, from the response to a step's request, whether the step took effect. Status 200
// always counts, and so does a client that the scenario disconnected on purpose.
//
// A search also counts if it was throttled or failed on the node, because the report shows those
// outcomes anyway. It does not count if it was invalid or the connection was refused.
func (e *Effect) Responded(a *scenario.Action, r scenario.Answer) {
	invalid := r.Status/100 == 4 && r.Status != http.StatusTooManyRequests
	switch {
	case r.Status == http.StatusOK, r.Error.Reason == load.ReasonGaveUp, a.Search != nil && !invalid && r.Error.Reason != load.ReasonRefused:
		e.Hit()
	case r.Status == 0:
		e.note(&e.failure, "no response, "+r.Error.Reason)
	default:
		reason := cmp.Or(r.Error.Reason, r.Error.Type, http.StatusText(r.Status))
		if a.PutGroup != nil && a.PutGroup.ResourceLimits == nil && scenario.IsLackOfCPU(reason) {
			reason += " " + scenario.DefaultResourceAdvice
			e.lackedCPU.Store(true)
		}
		e.note(&e.failure, fmt.Sprintf("status %d, %s", r.Status, reason))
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
