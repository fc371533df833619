package explore

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/sim/bubble"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/internal/player"
	"github.com/wlmsim/wlmsim/sim/scenario"
	simworld "github.com/wlmsim/wlmsim/sim/world"
)

// chooser chooses the steps of an execution.
type chooser interface {
	// choose chooses the next step from the set of ready threads. last is the thread of the
	// step before, or noThread.
	choose(step int, ready uint64, last int) (move, error)
	// missed is called if a step ended without reaching the stop of its move. The execution
	// goes on if it returns nil.
	missed(step int, stop *operation) error
}

// errTooLong means that an execution reached its maximum number of steps.
var errTooLong = errors.New("the schedule exceeds the step limit")

// errWarmedUp ends an execution without a chooser, which only starts the node.
var errWarmedUp = errors.New("the node has started")

// firstLeader is the leader at the start of each execution of a whole cluster.
const firstLeader = "m1"

// execution executes a program once, on a new cluster. A goroutine that reaches a named
// step waits until its thread is chosen. So does an actor before each action.
type execution struct {
	*program
	chooser  chooser
	maxSteps int
	network  bool // there are other nodes
	journal  func(schedule string)
	reached  func(probe.Step)

	worker    *worker
	watching  atomic.Bool // the operations of the current step matter
	cluster   *simworld.Cluster
	base      uint64 // version of the state before the first step
	step      atomic.Int64
	last      int           // thread of the current step
	changed   chan struct{} // has room for one value: a goroutine waits for its thread, or a client ended
	closing   *time.Timer   // reports a deadlock if the cluster does not close
	timeSteps int           // number of steps in which time passed
	healed    bool          // all faults were ended because nothing happened any more

	mu        sync.Mutex
	observing bool                 // goroutines wait at steps and events are recorded by thread
	free      bool                 // goroutines no longer wait at steps
	stopped   bool                 // actors start no further actions
	down      map[string]nodeState // nodes that crashed and have not caught up yet
	crashes   map[string][]string  // nodes that crashed, by the id of the step
	parked    [][]parked           // by thread, sorted by place
	unstarted []func()             // goroutines of the current step, such as the requests to shards
	running   int                  // number of clients
	held      int                  // number of them that only hold permits
	ended     []bool               // by actor
	holds     map[string]*hold     // by ID of the search
	events    []event              // of the current step
	watch     watch
	traced    bool // trace is needed

	executed
}

// executed is the result of an execution. It does not refer to the cluster, so a batch
// of results takes little memory.
type executed struct {
	taken       []move
	forks       []fork // by step
	preemptions int
	stuck       string // thread that waited for longer than the cluster takes to settle, or ""
	waiters     string // where goroutines waited then
	problem     string // why the execution is inconclusive, or ""
	err         error  // why the execution was not possible
	failed      []check.Result
	unexercised []check.Result    // invariants that had nothing to check
	values      []any             // of the observe: expressions
	groups      map[string]string // names, by ID
	trace       []event           // only if it was asked for
}

// event is an event with its thread. The time is the number of the step.
type event struct {
	thread int
	history.Event
}

// parked is a goroutine that waits until its thread is chosen.
type parked struct {
	place
	turn  chan struct{}
	where string // for the trace, such as "at wlm/throttle.go:88"
}

// place is where a goroutine waits. The zero value stands for a client before an
// action.
type place struct {
	step         probe.Step
	search, node string
}

func (p place) compare(q place) int {
	return cmp.Or(cmp.Compare(p.step, q.step), cmp.Compare(p.search, q.search), cmp.Compare(p.node, q.node))
}

// hold keeps a search waiting at its data nodes, and thus its permit in use, until no
// thread can go on.
type hold struct {
	open    chan struct{}
	opened  bool
	arrived bool
	crashed map[string]chan struct{} // by data node; closed when it crashes
}

// newExecution must be called in the bubble that executes it.
func (p *program) newExecution(c chooser, o *Options, traced bool, w *worker) *execution {
	x := &execution{
		program: p, chooser: c, maxSteps: o.Steps, journal: o.Journal, reached: o.Reached, traced: traced, worker: w, network: !p.alone, last: noThread,
		changed: make(chan struct{}, 1), parked: make([][]parked, len(p.threads)), events: make([]event, 0, 16),
		ended: make([]bool, len(p.actors)), down: map[string]nodeState{}, crashes: map[string][]string{}, holds: map[string]*hold{},
	}
	for _, id := range p.holding {
		x.holds[id] = &hold{open: make(chan struct{}), crashed: map[string]chan struct{}{}}
	}
	w.current.Store(x)
	return x
}

// execute executes the program in the order that the chooser chooses.
func (x *execution) execute() executed {
	checks, err := x.world.Execute(x, x.run, x.observeEnd)
	if x.closing != nil {
		x.closing.Stop()
	}
	x.err = err
	for _, c := range checks {
		switch {
		case c.Idle:
			x.unexercised = append(x.unexercised, c)
		case c.Verdict != check.Passed:
			x.failed = append(x.failed, c)
		}
	}
	return x.executed
}

// deadlocked returns the result of an execution that will never end.
func (x *execution) deadlocked(err error) executed {
	if x.cluster != nil {
		x.record()
		x.groups = x.cluster.GroupNames()
	}
	return executed{taken: x.taken, trace: x.trace, groups: x.groups, err: err}
}

// longestWait returns how long a client may wait for a cluster that is only slow.
func (x *execution) longestWait() time.Duration {
	const searchesInSequence = 10
	return simworld.SettleBound(x.file) + searchesInSequence*player.LongestSearch(x.file)
}

// observeEnd evaluates the observe: expressions and takes the names of the groups.
func (x *execution) observeEnd(env scenario.Env) {
	x.closing = x.worker.watch.Within(x.longestWait(), "the nodes do not close")
	x.groups = x.cluster.GroupNames()
	if x.stuck != "" {
		return
	}
	vars := x.file.Vars(scenario.InExplore, env)
	for _, p := range x.observe {
		v, err := p.Eval(vars)
		if absent, ok := errors.AsType[scenario.Absent](err); ok {
			v = absent // an expectation may not need it in this outcome
		} else if err != nil {
			x.problem = fmt.Sprintf("cannot evaluate an observed value: %v", err)
			return
		}
		x.values = append(x.values, v)
	}
}

// Now implements [simworld.Explorer].
func (x *execution) Now() int { return int(x.step.Load()) }

// run carries out the actions of before:, and then explores those of the actors.
func (x *execution) run(c *simworld.Cluster) error {
	if x.chooser == nil {
		return errWarmedUp
	}
	x.cluster = c
	if x.network {
		if err := c.Settle(firstLeader); err != nil {
			return err
		}
	}
	x.mu.Lock()
	x.observing, x.free = true, true
	x.mu.Unlock()
	before := x.world.Before()
	for i := range before {
		x.prepare(&before[i])
	}
	for _, name := range c.Nodes() {
		if n, err := c.Node(name); err == nil {
			n.Coordinator().RefreshRules()
			x.base = max(x.base, n.State().Version())
		}
	}
	bubble.Wait() // until the actions of before: have no more effects
	x.record()
	x.mu.Lock()
	x.free = false
	x.mu.Unlock()
	x.holdBack(true)
	for i := range x.actors {
		x.start(func() { x.act(i) })
	}
	err := x.explore()
	return errors.Join(err, x.finish(err == nil))
}

// explore takes one step after the other until no thread can go on.
func (x *execution) explore() error {
	x.taken, x.forks = make([]move, 0, 32), make([]fork, 0, 32) // most schedules have fewer steps
	for ready := x.settle(); ready != 0; {
		if len(x.taken) == x.maxSteps {
			return fmt.Errorf("%w of %d", errTooLong, x.maxSteps)
		}
		next, err := x.chooser.choose(len(x.taken), ready, x.last)
		if err != nil {
			return err
		}
		x.beginStep(next, ready)
		if ready, err = x.endStep(); err != nil {
			return err
		}
	}
	return nil
}

// beginStep records a move and lets its thread go on.
func (x *execution) beginStep(next move, ready uint64) {
	if preempts(ready, x.last, int(next.thread)) {
		x.preempted(x.last)
	}
	x.taken, x.forks = append(x.taken, next), append(x.forks, fork{ready: ready})
	if x.journal != nil {
		x.journal(x.schedule(x.taken).String())
	}
	x.step.Add(1)
	x.last = int(next.thread)
	x.beginWatch(next)
	x.release(x.last)
}

// endStep waits for the end of the step and returns the threads that can take the next one.
// A thread that has stopped before an operation gives way to the others.
func (x *execution) endStep() (ready uint64, err error) {
	ready = x.settle()
	step := len(x.taken) - 1
	w := x.endWatch()
	x.forks[step].operations = w.seen
	if m := &x.taken[step]; m.listed {
		m.idle = w.named && len(w.seen) == 0 && !x.cancels && ready&^x.forks[step].ready == 0
	}
	switch stop := x.taken[step].stop; {
	case stop == nil:
	case !w.reached:
		x.taken[step].stop = nil
		err = x.chooser.missed(step, stop)
	case ready != 1<<stop.thread:
		x.preempted(stop.thread)
		ready &^= 1 << stop.thread
	}
	return ready, err
}

// settle waits until all threads are blocked, and returns those that can take a step.
// It returns 0 at the end.
func (x *execution) settle() uint64 {
	for x.stuck == "" {
		x.waitUntilBlocked()
		x.record()
		if x.network {
			x.exploreRestarted()
		}
		switch ready, idle := x.readyThreads(), x.idle(); {
		case ready != 0 && !idle && x.time != noThread && x.timeSteps < maxPassed:
			return ready | 1<<x.time
		case ready != 0 || idle:
			return ready
		}
		// No thread can go on until the clock moves. Messages sent meanwhile are not
		// explored.
		x.holdBack(false)
		switch {
		case x.await(simworld.SettleBound(x.file)):
		case x.faulty && !x.healed:
			x.heal()
		default:
			x.stuck, x.waiters = x.unfinished(), x.worker.watch.Waiters()
		}
		x.holdBack(true)
	}
	return 0
}

// waitUntilBlocked waits until all goroutines are blocked and due messages have
// arrived.
func (x *execution) waitUntilBlocked() {
	bubble.Wait()
	for x.startEnqueued() {
		bubble.Wait()
	}
	if x.network {
		x.arrive()
	}
	select {
	case <-x.changed: // the caller looks at the new state anyway
	default:
	}
}

// readyThreads returns the threads that have a waiting goroutine or a message to
// deliver.
func (x *execution) readyThreads() (set uint64) {
	x.mu.Lock()
	for thread, waiting := range x.parked {
		if len(waiting) > 0 {
			set |= 1 << thread
		}
	}
	x.mu.Unlock()
	if x.network {
		for _, a := range x.arrivals() {
			set |= 1 << a.thread
		}
	}
	return set
}

// release makes a thread take one step.
func (x *execution) release(thread int) {
	if thread == x.time {
		x.letTimePass()
		return
	}
	if _, ok := x.ofThread[thread]; ok {
		x.deliver(thread)
		return
	}
	x.mu.Lock()
	one := x.parked[thread][0]
	x.parked[thread] = slices.Delete(x.parked[thread], 0, 1)
	x.mu.Unlock()
	close(one.turn)
}

// finish lets all threads run to their ends, and then the searches with hold: true one
// after the other. If the exploration was not complete, actors start no further
// actions.
func (x *execution) finish(complete bool) error {
	x.holdBack(false)
	x.mu.Lock()
	x.free, x.stopped = true, !complete
	for thread, waiting := range x.parked {
		for _, one := range waiting {
			close(one.turn)
		}
		x.parked[thread] = nil
	}
	x.mu.Unlock()
	ended := x.awaitClients()
	for _, id := range x.holding {
		x.open(id)
		ended = ended && x.awaitClients()
	}
	if !ended {
		x.stuck = cmp.Or(x.stuck, x.unfinished())
		for !x.idle() {
			if !x.await(x.longestWait()) {
				x.worker.watch.Report("thread " + x.unfinished() + " waits forever")
			}
		}
	}
	x.record()
	return nil
}

// awaitClients waits until the remaining clients only hold permits. If that takes too
// long, it ends all faults and waits again.
func (x *execution) awaitClients() bool {
	if x.wait(x.idleLocked) {
		return true
	}
	if !x.faulty || x.healed {
		return false
	}
	x.heal()
	return x.wait(x.idleLocked)
}

// wait waits until condition is true, which is checked after each change. It returns
// false if nothing changes for as long as a cluster may take to settle.
func (x *execution) wait(condition func() bool) bool {
	for {
		x.mu.Lock()
		done := condition()
		x.mu.Unlock()
		if done {
			return true
		}
		if !x.await(simworld.SettleBound(x.file)) {
			return false
		}
	}
}

// await waits for a change and returns true, or returns false after bound.
func (x *execution) await(bound time.Duration) bool {
	timer := time.NewTimer(bound)
	defer timer.Stop()
	select {
	case <-x.changed:
		return true
	case <-timer.C:
		return false
	}
}

func (x *execution) notify() {
	select {
	case x.changed <- struct{}{}:
	default:
	}
}

// idle reports whether the remaining clients only hold permits.
func (x *execution) idle() bool {
	x.mu.Lock()
	defer x.mu.Unlock()
	return x.idleLocked()
}

func (x *execution) idleLocked() bool { return x.running <= x.held }

// unfinished returns the name of a thread that has not ended.
func (x *execution) unfinished() string {
	x.mu.Lock()
	defer x.mu.Unlock()
	return x.threads[max(0, slices.Index(x.ended, false))]
}
