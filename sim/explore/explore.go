package explore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/sim/exact"
	"github.com/wlmsim/wlmsim/sim/internal/deadlock"
	"github.com/wlmsim/wlmsim/sim/internal/engines"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

const (
	// DefaultPreemptions bounds the preemptions of an order, unless the file or the
	// options set another bound. Most races need one or two.
	DefaultPreemptions = 2
	// DefaultAnywhere bounds the preemptions of a schedule that has one at an atomic load or
	// add. There are many of those, and one preemption finds a load followed by an add.
	DefaultAnywhere = 1
	// AllPreemptions means no bound.
	AllPreemptions = -1
	// DefaultSteps bounds the steps of an order. Usual programs have far fewer.
	DefaultSteps = 2_000
	// DefaultDrawn is how many orders of a whole cluster are drawn at random.
	DefaultDrawn = 100
	// MaxWorkers bounds the orders that are executed at the same time.
	MaxWorkers = 16
	// MaxOutcomes bounds the outcomes. If there are more, the result is inconclusive.
	MaxOutcomes = 10_000
)

// ErrUsage is wrapped by errors about files and schedules that cannot be explored.
var ErrUsage = errors.New("cannot be explored")

func invalid(format string, args ...any) error {
	return fmt.Errorf("%w: "+format, append([]any{ErrUsage}, args...)...)
}

// Options say how to explore. With the zero value, [Run] executes all orders of one
// node's steps with at most [DefaultPreemptions], or [DefaultDrawn] random orders of a
// whole cluster.
type Options struct {
	// Schedules is the maximum number of orders. 0 means no maximum for one node, and
	// DefaultDrawn for a whole cluster.
	Schedules int
	// Preemptions is the maximum per order, or AllPreemptions. Nil means the file's
	// maximum, or else DefaultPreemptions.
	Preemptions *int
	// Anywhere is the maximum for schedules that preempt at any lock or atomic, or
	// AllPreemptions. One more is allowed if none is at a load or add. With 0, threads are
	// preempted at named steps only. Nil means DefaultAnywhere. Preemptions caps it, if set.
	Anywhere *int
	// If Schedule is not nil, only this schedule is executed. With Loose it can come
	// from a similar file: steps that cannot be taken are skipped.
	Schedule Schedule
	Loose    bool
	// Until is called when there is a new outcome or failure, unless it is nil. If it
	// returns true, the exploration ends, without repeating schedules to confirm their
	// outcomes, except for the failures of one node.
	Until func(*result.Result) bool
	// Steps is the maximum per order. 0 means DefaultSteps.
	Steps int
	// Workers is the number of orders that are executed at the same time. It does not
	// change the result. 0 means one per processor. Whole clusters are executed one by
	// one, since raft uses a random source that belongs to the process.
	Workers int
	Profile string // "": the file's
	// Path of the file, and the assignments that were made to it, for the repeat
	// command.
	Path string
	Set  []string
	// Journal is called before each step with the schedule up to and including it,
	// which is needed if the step ends the process. It can be nil.
	Journal func(schedule string)
	// Reached is called at each named step, possibly concurrently. It can be nil.
	Reached func(probe.Step)
	// Context ends the exploration early when it is cancelled. It can be nil.
	Context context.Context

	bounds bounds // from Preemptions, Anywhere and their defaults
}

// Check returns all errors of the options, or nil.
func (o *Options) Check() error {
	var faults []error
	if o.Schedules < 0 {
		faults = append(faults, fmt.Errorf("%d schedules: want 1 or more, or 0 for no limit", o.Schedules))
	}
	if o.Preemptions != nil && *o.Preemptions < AllPreemptions {
		faults = append(faults, fmt.Errorf("%d preemptions: want 0 or more, or all", *o.Preemptions))
	}
	if o.Anywhere != nil && *o.Anywhere < AllPreemptions {
		faults = append(faults, fmt.Errorf("%d preemptions anywhere: want 0 or more, or all", *o.Anywhere))
	}
	if o.Steps < 0 || o.Steps > MaxSteps {
		faults = append(faults, fmt.Errorf("%d steps: want 1 to %d, or 0 for %d", o.Steps, MaxSteps, DefaultSteps))
	}
	if o.Workers < 0 || o.Workers > MaxWorkers {
		faults = append(faults, fmt.Errorf("%d workers: want 1 to %d, or 0 for one per CPU", o.Workers, MaxWorkers))
	}
	return errors.Join(faults...)
}

// Run explores a valid file. It returns an error if that was not possible; failed
// checks are in the result. If [Options.Context] is cancelled, Run returns its error
// and what was found before, which is inconclusive unless it failed.
func Run(f *scenario.File, o Options) (*result.Result, error) {
	start := time.Now()
	if err := o.Check(); err != nil {
		return nil, err
	}
	if o.Profile == "" {
		o.Profile = f.Filled().Profile
	}
	static := result.StaticWarnings(f.For(o.Profile))
	if f.Explore == nil {
		return nil, invalid("the file has no explore: block")
	}
	ignored := engines.Exploring(f).Ignored(f, o.Profile)
	f = f.For(o.Profile).Filled()
	o.fill(f.Explore)
	p, err := compile(f)
	if err != nil {
		return nil, err
	}
	t := &findings{program: p, options: o, outcomes: map[string]*outcome{}, failures: map[string]*failure{}, groups: map[string]string{}}
	err = t.explore()
	if err != nil && o.Context.Err() == nil {
		return nil, err
	}
	if err != nil {
		t.problem = cmp.Or(t.problem, "the exploration was stopped early")
	}
	r := t.result()
	r.Warn(static...)
	r.Warn(ignored...)
	r.WallSeconds = time.Since(start).Seconds()
	return r, err
}

// Whole reports whether a file explores a whole cluster and not one node.
func Whole(f *scenario.File) bool { return f.Explore != nil && f.Explore.Node == "" }

// boundOf returns the bound that an option stands for.
func boundOf(option *int, otherwise int) int {
	switch {
	case option == nil:
		return otherwise
	case *option == AllPreemptions:
		return unbounded
	}
	return min(*option, unbounded)
}

func (o *Options) fill(e *scenario.Explore) {
	if e.Node == "" { // sampled schedules have no bounds, so the repeat command must name none
		o.Preemptions, o.Anywhere = nil, nil
	}
	most := boundOf(o.Preemptions, max(boundOf(e.Preemptions, DefaultPreemptions), boundOf(o.Anywhere, 0)))
	o.bounds = bounds{atSteps: most}
	if n := boundOf(o.Anywhere, DefaultAnywhere); n > 0 {
		o.bounds[atLocks], o.bounds[anywhere] = min(n+1, most), min(n, most)
	}
	o.Steps = cmp.Or(o.Steps, DefaultSteps)
	o.Workers = cmp.Or(o.Workers, min(runtime.GOMAXPROCS(0), MaxWorkers))
	if o.Context == nil {
		o.Context = context.Background()
	}
}

// batch is the number of orders that are executed before their results are added to the
// findings.
const batch = 256

// explore executes the orders that the options ask for. Then it repeats the schedules
// in the result.
func (t *findings) explore() error {
	err := t.warmUp()
	switch {
	case err != nil || t.deadlock != nil:
		return err
	case t.options.Schedule != nil:
		return t.runSchedule()
	case t.alone:
		err = t.search()
	default:
		err = t.sample()
	}
	if d := t.deadlock; d != nil {
		d.trace = t.executeAgain(d.steps, true).trace
	}
	switch {
	case err == nil && t.options.Until == nil:
		return t.confirm(t.witnesses(true))
	case t.alone: // however it ended, a failure comes with its steps
		return cmp.Or(err, t.confirm(t.witnesses(false)))
	}
	return err
}

// warmUp starts a single node once. The first start also founds the cluster, after which
// requests make other operations than in later executions.
func (t *findings) warmUp() error {
	if !t.alone {
		return nil
	}
	if x := t.execute([]chooser{nil}, false)[0]; !errors.Is(x.err, errWarmedUp) {
		_, err := t.add(x)
		return err
	}
	return nil
}

// search executes all schedules of one node within the bounds.
func (t *findings) search() error {
	todo := newOrders(t.options.bounds)
	for next := todo.next(batch); len(next) > 0; next = todo.next(batch) {
		left := t.options.Schedules - t.schedules
		truncated := t.options.Schedules > 0 && len(next) > left
		if truncated {
			next = next[:left]
		}
		choosers := make([]chooser, len(next))
		for i := range next {
			choosers[i] = &next[i]
		}
		for i, x := range t.execute(choosers, false) {
			if goOn, err := t.add(x); !goOn {
				return err
			}
			todo.branch(x.taken, x.forks, next[i].prefix)
		}
		if truncated {
			return nil
		}
	}
	t.complete, t.beyond = true, todo.beyond
	return t.sampleWitnesses()
}

// sample executes random orders of a whole cluster.
func (t *findings) sample() error {
	limit := cmp.Or(t.options.Schedules, DefaultDrawn)
	for n := range uint64(limit) {
		draw := rand.New(rand.NewPCG(t.file.Seed, n))
		if goOn, err := t.add(t.execute([]chooser{&sampler{draw: draw}}, false)[0]); !goOn {
			return err
		}
	}
	return nil
}

// runSchedule executes the schedule of the options.
func (t *findings) runSchedule() error {
	var steps []move
	for i, step := range t.options.Schedule {
		m, err := t.parseMove(step)
		switch {
		case err == nil:
			steps = append(steps, m)
		case !t.options.Loose:
			return invalid("schedule: step %d: %v", i+1, err)
		}
	}
	strict := &replay{t.program, steps, ErrUsage}
	var c chooser = strict
	if t.options.Loose {
		c = &looseReplay{steps}
	}
	x := t.execute([]chooser{c}, true)[0]
	if x.err == nil && x.stuck == "" && t.alone && !t.options.Loose {
		x.err = strict.checkEnd(len(x.taken))
	}
	_, err := t.add(x)
	return err
}

// execute executes an order for each chooser. With one node, several orders run at the
// same time, and each worker uses one bubble for all of its orders. Whole clusters run
// one by one, each in its own bubble. Results after a deadlock can be empty.
func (t *findings) execute(choosers []chooser, traced bool) []executed {
	all := make([]executed, len(choosers))
	var begun atomic.Int64
	inBubble := func(most int) error {
		var last atomic.Pointer[execution]
		var place atomic.Int64 // of last
		err := deadlock.Run(func(watch *deadlock.Watch) {
			w := t.newWorker(watch)
			defer w.close()
			for range most {
				i := begun.Add(1) - 1
				if i >= int64(len(choosers)) {
					return
				}
				place.Store(i)
				last.Store(t.newExecution(choosers[i], &t.options, traced, w))
				all[i] = last.Load().execute()
			}
		})
		if blocked, ok := errors.AsType[*deadlock.Error](err); ok && (!blocked.Leak || min(most, len(choosers)) == 1) {
			begun.Store(int64(len(choosers)))
			all[place.Load()] = last.Load().deadlocked(err)
			return nil
		}
		return err
	}
	if !t.alone {
		for i := range choosers {
			exact.Begin(t.file.Seed, exact.Options{})
			err := inBubble(1)
			exact.End()
			all[i].err = errors.Join(all[i].err, err)
		}
		return all
	}
	workers := min(t.options.Workers, len(choosers))
	errs := make([]error, workers)
	var working sync.WaitGroup
	for w := range workers {
		working.Go(func() { errs[w] = inBubble(len(choosers)) })
	}
	working.Wait()
	err := errors.Join(errs...)
	if _, leaked := errors.AsType[*deadlock.Error](err); leaked { // any order of the bubble may be the cause
		for i := range all {
			if x := t.executeAgain(all[i].taken, traced); x.err != nil {
				all[i] = x
				return all
			}
		}
	}
	if err != nil {
		all[0].err = errors.Join(all[0].err, err)
	}
	return all
}

// executeAgain executes a schedule that has been executed before, in a bubble of its own.
func (t *findings) executeAgain(steps []move, traced bool) executed {
	return t.execute([]chooser{&replay{t.program, steps, errDiverged}}, traced)[0]
}
