package world

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"regexp"
	"runtime/debug"
	"runtime/pprof"
	"strings"
	"sync/atomic"
	"time"

	"github.com/wlmsim/wlmsim/internal/goruntime/bubble"
	"github.com/wlmsim/wlmsim/sim/internal/player"
	"github.com/wlmsim/wlmsim/sim/internal/player/observer/steplog"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// ErrExited is returned by [Drive] if the test function ended its goroutine, as FailNow does.
var ErrExited = errors.New("the test function called runtime.Goexit")

// panicError is returned by [Drive] if the test function panicked.
type panicError struct {
	Value any
	Stack string
}

// Error returns the panic's value and stack trace.
func (e *panicError) Error() string {
	return fmt.Sprintf("the test function panicked: %v\n%s", e.Value, e.Stack)
}

// defaultLimit is how much simulated time a test function may take if Options.Limit is 0.
const defaultLimit = 24 * time.Hour

// Drive is like [Run], but also calls the test function body, on the simulated clock. body starts
// at the scenario's time 0, and runs alongside the scenario's steps and loads. The nodes have HTTP
// servers, and body can pause their goroutines with [Cluster.Hold]. When both body and the scenario
// have ended, all faults end and the invariants are checked.
//
// Goroutines that body starts must end soon after it returns. They must not use channels or timers
// that were created outside the simulation. Besides the errors of Run, Drive returns ErrExited, or an
// error if body panics or takes longer than Options.Limit. In that last case, the
// goroutine of body is leaked.
func Drive(f *scenario.File, o Options, body func(*Cluster)) (*result.Result, error) {
	o.HTTP = true
	if body == nil {
		return Run(f, o)
	}
	var started atomic.Pointer[world]
	r, err := run(f, o, drivenMode(o, func(c *Cluster) {
		started.Store(c.w)
		body(c)
	}))
	if w := started.Load(); w != nil {
		// Tell the player at what time its clock has stopped. Normally that is when the run began to stop its
		// nodes. A deadlocked run never does that, so the time of its last event is used instead.
		lastEvent := w.record.end() - w.origin
		w.player.MarkStopped(max(lastEvent, time.Duration(w.tornDownAt.Load())))
	}
	return r, err
}

// runBody calls the test function of [Drive]. It sends nil to ended if the function returns, and an
// error if it panics or calls runtime.Goexit.
func (w *world) runBody(ended chan<- error) {
	err := ErrExited
	defer func() {
		if p := recover(); p != nil {
			err = &panicError{p, string(debug.Stack())}
		}
		ended <- err
	}()
	w.mode.body(&Cluster{w})
	err = nil
}

// abort is called when playing the scenario has failed with err. It returns the run's error, which has the
// table of steps and may have the verdicts of the invariants.
//
// A test function that has ended early, as after a failing require of testify, has often failed on a symptom
// of a violated invariant. Some invariants are only decided once the cluster has settled, so the run is wound
// down as if the function had returned, unless the test has cancelled it. The scenario's remaining steps and
// its expectations are left out, since they may rely on work that the function never did.
func (w *world) abort(err error) *steplog.Aborted {
	aborted := &steplog.Aborted{Err: err, Rows: w.reporter.StepRows(nil)}
	w.exceededLimit.Store(errors.Is(err, player.ErrTooLong))
	_, panicked := errors.AsType[*panicError](err)
	endedByTest := panicked || errors.Is(err, ErrExited)
	if !endedByTest || w.player.Context().Err() != nil {
		return aborted
	}
	w.player.SkipRest()
	took, unsettled := w.finish()
	w.probeLimiters()
	checks := w.judgeInvariants(w.endWithFacts(took, unsettled))
	// Mark the violations that the file lists under "breaks" as expected. Drop the checks that checkBreaks
	// returns: in a run that has ended early, it proves nothing if an expected violation has not happened.
	w.checkBreaks(checks)
	aborted.Invariants = result.Of(checks)
	return aborted
}

// ExceededLimit reports whether the run has given up on the test function, because that has exceeded
// [Options.Limit]. The function may still be running.
func (c *Cluster) ExceededLimit() bool { return c.w.exceededLimit.Load() }

// noteOverdue prints where the test function of [Drive] is waiting, when that function takes suspiciously
// long. It prints nothing if the test has set Options.Limit. The line goes to standard error, because a test's
// log is lost if go test times out.
func noteOverdue(limit, after time.Duration) {
	if limit != 0 {
		return
	}
	fmt.Fprintf(os.Stderr,
		"simtest: after %v of simulated time, the test function waits %s; it fails after %v, unless you set Options.Limit\n",
		after, whereBodyWaits(), defaultLimit)
}

// whereBodyWaits returns text such as "at a_test.go:24 (chan receive)" about the test function in the caller's
// bubble. It prefers a line of the test to one of a library, such as net/http, that the test has called.
func whereBodyWaits() string {
	for _, g := range bubble.Goroutines(bubble.ID()) {
		if strings.HasSuffix(g.Entry, "(*world).runBody") {
			return fmt.Sprintf("at %s (%s)", cmp.Or(innermostTestLine(g.ID), g.Line), g.State)
		}
	}
	return "no longer" // The test function has just returned.
}

// testLine matches the place of a call in a stack, if that is in a test file.
var testLine = regexp.MustCompile(`[^/\t]+_test\.go:\d+`)

// innermostTestLine returns the file and line of a goroutine's innermost call from a test file, or "".
func innermostTestLine(goroutine int) string {
	const asInAPanic = 2
	var stacks strings.Builder
	_ = pprof.Lookup("goroutine").WriteTo(&stacks, asInAPanic) // Writing to a strings.Builder cannot fail.

	header := fmt.Sprintf("goroutine %d ", goroutine)
	for stack := range strings.SplitSeq(stacks.String(), "\n\n") {
		if strings.HasPrefix(stack, header) {
			return testLine.FindString(stack)
		}
	}
	return ""
}
