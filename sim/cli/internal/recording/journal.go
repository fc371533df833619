package recording

import (
	"context"
	"fmt"
	"maps"
	"sync"
	"sync/atomic"
	"time"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/coordinator/rest"
	"github.com/wlmsim/wlmsim/internal/english"
	"github.com/wlmsim/wlmsim/sim/internal/live/control"
	"github.com/wlmsim/wlmsim/sim/internal/outcome"
	"github.com/wlmsim/wlmsim/wlm"
)

// These limits bound the memory of a recording, and the time that its replay takes.
const (
	maxEvents    = 20_000
	maxTextBytes = 3 << 20 // the text of updates and distinct searches; a scenario file may have 4 MiB
)

// snapshot is a copy of a journal's content at one moment.
type snapshot struct {
	initial         *cluster.State
	events          []event // in the order of their starts
	leftOut         omissions
	failedInHandler outcome.Counts // searches that the HTTP handler failed, which never became events
	late            outcome.Counts // responses to searches that began after an early stop

	// loadedUpdates counts the events at the start that were in force before the first search or fault, but that
	// the initial state cannot express; see [journal.advanceInitialState].
	loadedUpdates int

	revision int // counts the changes that are worth saving
	// stoppedEarly is true if recording stopped while the cluster kept running. Events that were in progress then
	// have no end: a search lacks its response, and a fault its measured duration.
	stoppedEarly bool

	end    time.Duration   // when the snapshot was taken or, if that is earlier, when recording stopped
	status *control.Status // the cluster's status at that time
}

// journal collects the events of a cluster. It is safe for concurrent use.
//
// Between the calls of start and close, it counts the responses to searches. It also records events, unless it has
// stopped early because it is full or a save failed. Counting continues after such a stop, so that the verdict can
// show how many searches came too late for the file.
type journal struct {
	warn         func(why string) // reports an early stop
	switches     wlm.Switches     // those of the nodes
	sockets      sockets
	stopping     sync.Once
	initialFixed atomic.Bool // set by the first search or fault; see [journal.advanceInitialState]

	mu         sync.Mutex
	ctx        context.Context // nil until start is called; the journal ignores what happens after ctx ends
	cancel     context.CancelFunc
	readStatus func() *control.Status
	began      time.Time
	stopped    bool
	content    snapshot // everything but the events, which are in the next field
	events     []*event
	textBytes  int
	requests   map[request]*request // interned, so that equal requests have equal pointers
	nodes      map[string]rest.Cluster
	faults     map[any]*event    // the active faults, by the key that FaultBegins got
	lastFault  map[string]*event // each node's latest crash, leave or pause
}

func newJournal(warn func(why string)) *journal {
	return &journal{
		warn:      warn,
		content:   snapshot{leftOut: omissions{}},
		requests:  map[request]*request{},
		nodes:     map[string]rest.Cluster{},
		faults:    map[any]*event{},
		lastFault: map[string]*event{},
	}
}

// start begins recording, until ctx ends. The newest cluster state of any node becomes the initial state.
//
// The end of ctx also stops the loads of up --scenario. The journal ignores the resulting cancellations, so the
// last searches of those loads count as in flight, and not as abandoned by their clients.
func (j *journal) start(ctx context.Context, readStatus func() *control.Status) {
	initial := cluster.Empty()
	for _, n := range j.allNodes() {
		initial = newer(initial, n.State())
	}

	j.mu.Lock()
	defer j.mu.Unlock()
	j.ctx, j.cancel = context.WithCancel(ctx)
	j.readStatus, j.began, j.content.initial = readStatus, time.Now(), initial
	j.content.revision++
}

func (j *journal) isCountingLocked() bool { return j.ctx != nil && j.ctx.Err() == nil }

// begin adds an event that starts now, with size bytes of text. It reports whether the event was recorded.
func (j *journal) begin(e *event, size int) bool {
	if e.command == nil {
		j.advanceInitialState()
	}

	j.mu.Lock()
	tooMany, tooLarge := len(j.events) >= maxEvents, j.textBytes >= maxTextBytes
	recorded := j.isCountingLocked() && !j.stopped && !tooMany && !tooLarge
	if recorded {
		j.appendLocked(e, size)
	} else if j.isCountingLocked() {
		j.content.leftOut[lateEvents]++
	}
	j.mu.Unlock()

	// If the journal is full, stop it before this request goes on. Stopping reads the nodes' final counters, which
	// must not include a request that the file lacks.
	if tooMany || tooLarge {
		j.stopEarly(fmt.Sprintf("it is full (%s events, or %d MiB of names and updates)",
			english.Thousands(maxEvents), maxTextBytes>>20))
	}
	return recorded
}

func (j *journal) appendLocked(e *event, size int) {
	if e.request != nil {
		interned := j.requests[*e.request]
		if interned == nil {
			interned = e.request.detached()
			j.requests[*interned] = interned
			size += interned.nameBytes()
		}
		e.request = interned
	}
	if e.command == nil {
		j.initialFixed.Store(true)
	}

	e.from = time.Since(j.began)
	j.events = append(j.events, e)
	j.textBytes += size
	j.content.revision++
}

// endLocked records that an event ended at the given time, and reports whether it did so. Once the journal has
// stopped, it records nothing, so the event stays in flight.
func (j *journal) endLocked(e *event, at time.Time) bool {
	if !j.isCountingLocked() || j.stopped {
		return false
	}
	e.to, e.ended = at.Sub(j.began), true
	j.content.revision++
	return true
}

// omit counts a request that the file leaves out, for the reason what. If the request was a search that the
// comparison with the replay must include, responses has its outcome.
func (j *journal) omit(what omission, responses ...outcome.Outcome) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if !j.isCountingLocked() {
		return
	}
	j.content.leftOut[what]++

	counts := &j.content.late
	if !j.stopped {
		counts = &j.content.failedInHandler
		j.content.revision++
	}
	for _, o := range responses {
		counts.By[o]++
	}
}

// stopEarly stops recording while the cluster keeps running. Later responses are still counted.
func (j *journal) stopEarly(why string) {
	j.stopping.Do(func() {
		j.freeze()
		j.warn(why)
	})
}

// close stops recording events and counting responses, so that the errors caused by the cluster's shutdown are
// neither recorded nor counted.
func (j *journal) close() {
	j.cancel()
	j.stopping.Do(j.freeze)
}

// freeze stops the recording of events. It saves the cluster's status at this moment, so that the counters which
// the file expects match the recorded events.
func (j *journal) freeze() {
	j.advanceInitialState()
	status := j.readStatus()

	j.mu.Lock()
	defer j.mu.Unlock()
	j.stopped, j.content.stoppedEarly = true, j.isCountingLocked()
	j.content.end, j.content.status = time.Since(j.began), status
	j.content.revision++
}

func (j *journal) currentRevision() int {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.content.revision
}

func (j *journal) snapshot() snapshot {
	j.mu.Lock()
	s := j.content
	s.leftOut = maps.Clone(s.leftOut)
	s.events = make([]event, len(j.events))
	for i, e := range j.events {
		s.events[i] = *e
	}
	j.mu.Unlock()

	if s.status == nil {
		s.end, s.status = time.Since(j.began), j.readStatus()
	}
	return s
}
