package deadlock

import (
	"errors"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/wlmsim/wlmsim/internal/goruntime/bubble"
	"github.com/wlmsim/wlmsim/internal/preempt"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/internal/report/triage"
)

// Error describes a deadlock.
type Error struct {
	Cause   string
	Waiters string // a line for each place where goroutines wait; each line begins with a line break
	Leak    bool   // true if the simulation has returned, but has left goroutines blocked
	// Goroutines says where every goroutine of the bubble waits, including the idle ones that Waiters leaves out;
	// see [Watch.Goroutines]. It is nil if [bubble.Run] itself has reported the deadlock or leak.
	Goroutines []string
}

func (e *Error) Error() string { return "deadlock: " + e.Cause + e.Waiters }

// CheckName is the name of the check that a deadlock fails.
const CheckName = triage.DeadlockCheck

// Check returns the deadlock as a failed check.
func (e *Error) Check() check.Result {
	return check.Result{Name: CheckName, Verdict: check.Failed, Message: e.Cause + e.Waiters}
}

// Watch lets a simulation report a deadlock from within its bubble.
type Watch struct {
	bubble atomic.Uint64
	ended  chan error // receives the result of the bubble or a reported deadlock, whichever comes first
	// never is a channel that nothing sends on or closes. It is created outside the bubble, so a goroutine that
	// waits for it stops the simulated clock, and with it the nodes' tickers.
	never chan struct{}
}

// Run is [bubble.Run], but returns an [*Error] if the bubble deadlocks or leaves goroutines blocked.
func Run(f func(*Watch)) error { return RunUntil(nil, f) }

// errAbandoned means that [RunUntil] has returned before its bubble ended.
var errAbandoned = errors.New("the simulation was abandoned")

// RunUntil is like [Run], but returns an error as soon as abandoned is closed.
func RunUntil(abandoned <-chan struct{}, f func(*Watch)) error {
	defer preempt.TrackHolders()()
	w := &Watch{ended: make(chan error, 1), never: make(chan struct{})}
	go func() {
		w.ended <- bubble.Run(func() {
			w.bubble.Store(bubble.ID())
			f(w)
		})
	}()

	var mutexes mutexWatch
	for {
		before := allocated()
		select {
		case err := <-w.ended:
			e, ok := errors.AsType[*bubble.Error](err)
			if ok && (e.Kind == bubble.Deadlocked || e.Kind == bubble.Leaked) {
				return &Error{
					Cause:   "goroutines are blocked, and nothing is left to wake them",
					Waiters: describe(e.Goroutines, func(bubble.Goroutine) bool { return true }),
					Leak:    e.Kind == bubble.Leaked,
				}
			}
			return err
		case <-abandoned:
			return errAbandoned
		case <-time.After(tick):
		}

		if found := mutexes.afterTick(w.bubble.Load(), allocated()-before); found != nil {
			e := w.describe(found.cause())
			e.Waiters += found.runningLines()
			return e
		}
	}
}

// active reports whether a goroutine can run. The state "coroutine" counts as blocked. It belongs to an iter.Pull
// iterator that waits for its caller, or to the caller that waits for the iterator.
func active(g bubble.Goroutine) bool {
	return !hasPrefix(g.State, "sync.", "synctest.", "chan ", "select", "sleep", "coroutine")
}

func waitsForMutex(g bubble.Goroutine) bool { return hasPrefix(g.State, "sync.Mutex", "sync.RWMutex") }

func hasPrefix(s string, prefixes ...string) bool {
	return slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(s, prefix) })
}

func (w *Watch) describe(cause string) *Error {
	return &Error{Cause: cause, Waiters: w.Waiters(), Goroutines: w.Goroutines()}
}

// Report makes [Run] return a deadlock. It must be called in the bubble, and never returns.
func (w *Watch) Report(cause string) {
	w.ended <- w.describe(cause)
	<-w.never
}

// Within starts a timer that reports a deadlock with the given cause after bound, in simulated time. Stop the
// timer when the wait that it guards has ended.
func (w *Watch) Within(bound time.Duration, cause string) *time.Timer {
	return time.AfterFunc(bound, func() { w.Report(cause) })
}
