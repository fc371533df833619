package applier

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"runtime/debug"
	"time"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/internal/preempt/atomic"
	"github.com/wlmsim/wlmsim/internal/preempt/sync"
)

// DefaultQueue is the default number of versions that may wait to be applied. If
// a node is further behind, a listener is stuck.
const DefaultQueue = 10_000

var (
	// ErrQueueFull is returned by Enqueue when the queue is full. The node has
	// missed a version and must stop.
	ErrQueueFull = errors.New("the applier's queue is full")
	// ErrClosed is returned by Enqueue and Wait after Close.
	ErrClosed = errors.New("the applier is closed")
)

// Listener is called for each change of the state, on the applier's goroutine;
// the next version waits until it returns. It must not call Close, or Wait for
// the current version.
type Listener struct {
	Name   string
	Change func(prev, next *cluster.State) error
}

// Config configures an [Applier]. The zero value is valid.
type Config struct {
	// Before are called before a version is published, Listeners after.
	Before, Listeners []Listener
	// Gate, if set, is called before a version is applied and may delay it. It
	// must return when ctx ends, on Close. enqueued is when the version was
	// enqueued.
	Gate func(ctx context.Context, next *cluster.State, enqueued time.Time)

	Queue int          // maximum number of waiting versions; 0: DefaultQueue
	Probe *probe.Probe // nil: no steps are reported
	Log   *slog.Logger // nil: nothing is logged
}

// Applier applies the versions of the cluster state on one node, one after the
// other.
type Applier struct {
	config  Config
	state   atomic.Pointer[cluster.State]
	applied atomic.Pointer[applied]

	mu    sync.Mutex // one Enqueue at a time
	last  uint64     // the last enqueued version
	queue chan queued

	closing context.Context // ends with Close
	close   context.CancelFunc
	ended   chan struct{} // closed when the goroutine has ended
}

type queued struct {
	state *cluster.State
	at    time.Time
}

// applied is the last version whose listeners have all returned.
type applied struct {
	version uint64
	changed chan struct{} // closed when the next version is applied
}

// New starts an applier. Its first state is [cluster.Empty].
func New(c Config) *Applier {
	if c.Queue <= 0 {
		c.Queue = DefaultQueue
	}
	if c.Log == nil {
		c.Log = slog.New(slog.DiscardHandler)
	}
	a := &Applier{config: c, queue: make(chan queued, c.Queue), ended: make(chan struct{})}
	a.closing, a.close = context.WithCancel(context.Background())
	a.state.Store(cluster.Empty())
	a.applied.Store(&applied{changed: make(chan struct{})})
	go a.run()
	return a
}

func (a *Applier) run() {
	defer close(a.ended)
	defer a.close() // unblocks Wait if a listener has ended the goroutine
	for a.closing.Err() == nil {
		select {
		case next := <-a.queue:
			a.reportStep(probe.Event{Step: probe.ApplierReceived}, next.state)
			if a.config.Gate != nil {
				a.config.Gate(a.closing, next.state, next.at)
			}
			if a.closing.Err() == nil {
				a.apply(next.state)
			}
		case <-a.closing.Done():
		}
	}
}

// apply publishes a version and then notifies the listeners. DESIGN.md explains
// why the order of its lines matters.
func (a *Applier) apply(next *cluster.State) {
	prev := a.state.Load()
	for _, l := range a.config.Before {
		a.reportStep(probe.Event{Step: probe.ApplierApply, Listener: l.Name}, next)
		a.notify(l, prev, next)
	}
	a.state.Store(next)
	a.reportStep(probe.Event{Step: probe.ApplierPublished}, next)
	for _, l := range a.config.Listeners {
		a.reportStep(probe.Event{Step: probe.ApplierNotify, Listener: l.Name}, next)
		a.notify(l, prev, next)
	}
	a.setApplied(next.Version())
	a.reportStep(probe.Event{Step: probe.ApplierNotified}, next)
}

func (a *Applier) reportStep(e probe.Event, next *cluster.State) {
	e.Version, e.Detail = next.Version(), string(next.Mode())
	if len(next.Owners()) == 0 {
		e.Detail += probe.NoOwner
	}
	if next.Limited() {
		e.Detail += probe.Limited
	}
	a.config.Probe.At(e)
}

// notify calls a listener and logs its failure. The version is applied anyway: it
// is committed, and a node without it would differ from the others.
func (a *Applier) notify(l Listener, prev, next *cluster.State) {
	defer func() {
		if p := recover(); p != nil {
			a.config.Log.Error("a cluster state listener panicked", "listener", l.Name, "version", next.Version(), "panic", p, "stack", string(debug.Stack()))
		}
	}()
	if err := l.Change(prev, next); err != nil {
		a.config.Log.Error("a cluster state listener failed", "listener", l.Name, "version", next.Version(), "error", err)
	}
}

// setApplied sets the applied version and wakes the callers of Wait.
func (a *Applier) setApplied(version uint64) {
	before := a.applied.Swap(&applied{version, make(chan struct{})})
	close(before.changed)
}

// Enqueue adds the next version to the queue and never blocks. It ignores a
// version that is not newer than the last one, since the log repeats versions
// after a restore from a snapshot. Versions may be skipped.
func (a *Applier) Enqueue(next *cluster.State) error {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.closing.Err() != nil {
		return ErrClosed
	}
	if next.Version() <= a.last {
		return nil
	}
	select {
	case a.queue <- queued{next, time.Now()}:
		a.last = next.Version()
		return nil
	default:
		return fmt.Errorf("enqueue version %d: %w: %d versions are pending; version %d is applied", next.Version(), ErrQueueFull, len(a.queue), a.Applied())
	}
}

// State returns the published state, never nil.
func (a *Applier) State() *cluster.State { return a.state.Load() }

// Applied returns the last version whose listeners have all returned.
func (a *Applier) Applied() uint64 { return a.applied.Load().version }

// Wait blocks until a version is applied. Its error wraps the cause of ctx or
// [ErrClosed].
func (a *Applier) Wait(ctx context.Context, version uint64) error {
	for {
		now := a.applied.Load()
		if now.version >= version {
			return nil
		}
		var err error
		select {
		case <-now.changed:
			continue
		case <-ctx.Done():
			err = context.Cause(ctx)
		case <-a.closing.Done():
			err = ErrClosed
		}
		if a.Applied() < version { // it may have been applied at the same moment
			return fmt.Errorf("wait for version %d, version %d is applied: %w", version, a.Applied(), err)
		}
	}
}

// Close stops the applier after the current version and drops the queue. It waits
// for the listeners, so release held steps before.
func (a *Applier) Close() {
	a.close()
	<-a.ended
}
