package control

import (
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/semaphore"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/sim/internal/live/livenet"
	"github.com/wlmsim/wlmsim/wlm"
)

// Instance is a node from one start until it stops. It runs in this process or in a child process.
type Instance struct {
	PID       int
	Addresses []string // the addresses at which other nodes reach it
	Seed      string   // the address that another node uses to join the cluster
	Call      func(context.Context, Call) (*Report, error)
	Failed    <-chan error // receives a value if the instance ends by itself
	Kill      func()       // works even while the instance is paused
	Pause     func() (resume func(), err error)
	Close     func() error
}

// Node is a node of the cluster.
type Node struct {
	Name, URL string
	Roles     []cluster.Role
	First     *Instance // the instance that is running when [New] is called
	// Restart starts the node again on its data directory, at the same URL.
	Restart func(livenet.Links) (*Instance, error)
}

// member is the controller's record of one node. Unlike an [Instance], it lasts across restarts.
type member struct {
	Node
	life   atomic.Pointer[life]
	paused atomic.Pointer[pause] // nil unless it is paused
}

// life is a member's latest [Instance], and whether that instance is running, or why not. A life is never modified
// after it is stored: each change stores a new life.
type life struct {
	*Instance
	state     State
	startedAt time.Time // when the instance was restarted; zero for the first instance
	reason    string    // why it died, or could not leave or restart
	restartAt time.Time // zero: no restart is pending
	onReady   func()    // called whenever the instance is seen ready; may be nil
}

// Controller controls the nodes of a cluster. It is safe for concurrent use.
type Controller struct {
	members        []*member
	allowFaults    bool
	profile        string
	switches       map[string]string // the switches that differ from the profile
	nodeSwitches   wlm.Switches
	silenceTimeout time.Duration // see [Controller.ShowDetection]
	demoGroups     demoGroups
	waiters        waiters
	ctx            context.Context // ends with Close
	cancel         context.CancelFunc
	background     sync.WaitGroup
	jobs           chan func() // executed one at a time by runJobs, the goroutine that changes members and faults
	faults         atomic.Pointer[[]*Fault]
	voters         atomic.Pointer[voters]
	election       electionTimer
	loads          atomic.Pointer[func() []Totals]
	added          addedLoads
	slots          atomic.Pointer[chan struct{}] // see [Controller.ShowSlots]; nil without loads
	history        recorder
	observer       atomic.Pointer[Observer]
	lastID         int
	log            atomic.Pointer[func(string)] // set while Watch runs
}

// New returns a controller for nodes that are already running. From then on, the controller owns them, and
// [Controller.Close] stops them.
func New(nodes []Node, allowFaults bool) *Controller {
	c := &Controller{allowFaults: allowFaults, jobs: make(chan func())}
	c.ctx, c.cancel = context.WithCancel(context.Background())
	c.waiters.turn = semaphore.NewWeighted(1)
	c.faults.Store(&[]*Fault{})
	c.ShowLoads(func() []Totals { return nil })
	c.voters.Store(&voters{})
	c.history.last, c.history.lastLoads = map[string]NodeStatus{}, map[string]Totals{}
	for _, n := range nodes {
		m := &member{Node: n}
		c.members = append(c.members, m)
		m.life.Store(&life{Instance: n.First, state: Running})
	}
	c.background.Go(c.runJobs)
	return c
}

// Close stops the nodes that are running, in reverse order.
func (c *Controller) Close() error {
	c.cancel()
	c.background.Wait()
	var errs []error
	for _, m := range c.members {
		if p := m.paused.Load(); p != nil {
			p.resume()
		}
	}
	for _, m := range slices.Backward(running(c.members)) {
		errs = append(errs, m.life.Load().Close())
	}
	return errors.Join(errs...)
}

func (c *Controller) runJobs() {
	for c.ctx.Err() == nil {
		next := c.expire()
		select {
		case job := <-c.jobs:
			c.reap()
			job()
		case <-time.After(time.Until(next)):
			c.reap()
		case <-c.ctx.Done():
		}
	}
}

// expire ends the faults and restarts the members whose time has come. It returns when to look again.
func (c *Controller) expire() (next time.Time) {
	now := time.Now()
	next = now.Add(pollInterval)
	due := func(at time.Time) bool {
		if at.After(now) && at.Before(next) {
			next = at
		}
		return !at.IsZero() && !at.After(now)
	}
	var err error
	for _, f := range *c.faults.Load() {
		if due(f.endsAt) {
			err = errors.Join(err, c.endFaults(f.ID))
		}
	}
	var members []*member
	for _, m := range c.members {
		if due(m.life.Load().restartAt) {
			members = append(members, m)
		}
	}
	if err = errors.Join(err, c.restartAll(members)); err != nil {
		c.logf("%v", err)
	}
	return next
}

// inTurn runs a job on the controller's goroutine, which runs one job at a time, and waits for the result. ctx can
// cancel the wait for the job's turn, but not a job that has begun.
func (c *Controller) inTurn(ctx context.Context, job func() error) error {
	done := make(chan error, 1)
	select {
	case c.jobs <- func() { done <- job() }:
		return <-done
	case <-ctx.Done():
		return ctx.Err()
	case <-c.ctx.Done():
		return errors.New("the cluster is shutting down")
	}
}

// callTimeout bounds the wait for a node whose process hangs.
const callTimeout = 2 * leaveTimeout

// callAll sends a call to each of the members that is running. A paused member gets its call when it resumes.
func (c *Controller) callAll(members []*member, call func(*member) Call) error {
	ctx, cancel := context.WithTimeout(c.ctx, callTimeout)
	defer cancel()
	members = running(members)
	errs := make([]error, len(members))
	var calls sync.WaitGroup
	for i, m := range members {
		if p := m.paused.Load(); p != nil {
			p.calls = append(p.calls, call(m))
			continue
		}
		calls.Go(func() { _, errs[i] = m.life.Load().Call(ctx, call(m)) })
	}
	calls.Wait()
	return errors.Join(errs...)
}

func running(members []*member) []*member {
	return slices.DeleteFunc(slices.Clone(members), func(m *member) bool { return m.life.Load().state != Running })
}

// sleep waits, and reports whether ctx and the controller are still active.
func (c *Controller) sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
	case <-ctx.Done():
	case <-c.ctx.Done():
	}
	return ctx.Err() == nil && c.ctx.Err() == nil
}
