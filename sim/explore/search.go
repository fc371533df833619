package explore

import (
	"errors"
	"fmt"
	"math/bits"
	"math/rand/v2"
	"slices"
)

// errDiverged means that repeating a schedule led to other steps.
var errDiverged = errors.New("replaying a schedule produced different steps")

// first returns the first thread of a set. The set must not be empty.
func first(set uint64) int { return bits.TrailingZeros64(set) }

// move is the choice of one step.
type move struct {
	stop   *operation // a thread is preempted before it; nil: the step runs to its end
	thread uint8
	listed bool // the step's operations are needed, to branch from them
	// idle is set afterwards, if the step went from one named step to the next without a lock
	// or atomic. As far as those can tell, a preemption after it is the same as one before it.
	idle bool
	// early is set if it preempts a thread that had only idle steps left before it would have
	// blocked. Letting that thread finish them is the same, without a preemption.
	early bool
}

// fork has what else could have been chosen in a step.
type fork struct {
	ready      uint64      // threads
	operations []operation // if the move was listed
}

// onward returns the move without a preemption: that of the last thread, or of the
// first ready one if the last cannot go on.
func onward(ready uint64, last int) move {
	if last != noThread && ready&(1<<last) != 0 {
		return move{thread: uint8(last)}
	}
	return move{thread: uint8(first(ready))}
}

// preempts reports whether choosing next is a preemption: the last thread could have
// gone on.
func preempts(ready uint64, last, next int) bool {
	return last != noThread && next != last && ready&(1<<last) != 0
}

// grain says where a schedule has preemptions. Each grain includes the ones before it.
type grain uint8

const (
	atSteps  grain = iota // named steps
	atLocks               // and locks, stores and swaps
	anywhere              // and loads and adds
	grains
)

// cost is the number of preemptions of a schedule, and the finest grain among them.
type cost struct {
	preemptions int
	grain       grain
	redundant   bool // one of them is equivalent to an earlier one, or to none
}

// plus returns the cost with one more preemption.
func (c cost) plus(g grain) cost { return cost{c.preemptions + 1, max(c.grain, g), c.redundant} }

// switched returns the cost after a choice of the next thread.
func (c cost) switched(ready uint64, before []move, next move) cost {
	if len(before) == 0 {
		return c
	}
	last := before[len(before)-1]
	if preempts(ready, int(last.thread), int(next.thread)) {
		c = c.plus(atSteps)
		c.redundant = c.redundant || last.idle || next.early
	}
	return c
}

// bounds has the maximum number of preemptions for the schedules of each grain.
type bounds [grains]int

// unbounded is a bound that no schedule reaches.
const unbounded = 2 * MaxSteps

func (b *bounds) allow(c cost) bool { return c.preemptions <= b[c.grain] }

// order is a schedule that has not been executed. It starts like an executed one, then makes
// another move, and continues without preemptions. Thus each schedule is reached exactly once,
// from the last step at which it does not simply go on.
type order struct {
	steps  []move // of the executed schedule
	prefix int    // number of steps to repeat; -1 for the first schedule of all
	next   move   // of the step after them; if it is listed, so are all later ones
}

// choose implements [chooser].
func (o *order) choose(step int, ready uint64, last int) (move, error) {
	next := onward(ready, last)
	switch {
	case step < o.prefix:
		next = o.steps[step]
	case step == o.prefix:
		next = o.next
	}
	if ready&(1<<next.thread) == 0 {
		return move{}, fmt.Errorf("%w: thread %d cannot take step %d; ready: %b", errDiverged, next.thread, step+1, ready)
	}
	next.listed = o.next.listed && step >= o.prefix
	return next, nil
}

// missed implements [chooser].
func (*order) missed(step int, stop *operation) error {
	return fmt.Errorf("%w: step %d does not reach %s", errDiverged, step+1, stop.position())
}

// orders has the schedules that have not been executed.
type orders struct {
	byCost [][]order // by preemptions, then by grain
	bounds bounds
	beyond [grains]bool // there are schedules of the grain beyond its bound
}

func newOrders(b bounds) *orders {
	o := &orders{bounds: b}
	o.push(order{prefix: -1}, cost{})
	return o
}

// push adds a schedule, unless it is beyond the bounds or redundant. Interleavings of named steps
// alone are never redundant, since they also order channel operations and events.
func (o *orders) push(one order, c cost) {
	if c.redundant && c.grain != atSteps {
		return
	}
	if !o.bounds.allow(c) {
		o.beyond[c.grain] = true
		return
	}
	one.next.listed = !c.redundant && o.bounds.allow(c.plus(atLocks))
	i := c.preemptions*int(grains) + int(c.grain)
	for len(o.byCost) <= i {
		o.byCost = append(o.byCost, nil)
	}
	o.byCost[i] = append(o.byCost[i], one)
}

// next removes and returns up to n schedules, those with the fewest preemptions first.
func (o *orders) next(n int) []order {
	for i, left := range o.byCost {
		if len(left) > 0 {
			from := max(0, len(left)-n)
			o.byCost[i] = left[:from]
			return slices.Clone(left[from:])
		}
	}
	return nil
}

// branch adds the schedules that differ from an executed one after the move at which it
// differed from its own parent.
func (o *orders) branch(steps []move, forks []fork, prefix int) {
	var spent cost
	for i, taken := range steps {
		ready := forks[i].ready
		for others := ready &^ (1 << taken.thread); i > prefix && others != 0; others &= others - 1 {
			next := move{thread: uint8(first(others)), early: idleUntilSwitch(steps[i:])}
			o.push(order{steps, i, next}, spent.switched(ready, steps[:i], next))
		}
		spent = spent.switched(ready, steps[:i], taken)
		switch {
		case i+1 == len(steps):
		case taken.stop == nil && i >= prefix:
			o.branchWithin(steps, forks, i, spent)
		case taken.stop == nil:
		case taken.stop.thread == int(steps[i+1].thread):
			return // no other thread was ready yet, so this is its parent again
		default:
			spent = spent.plus(taken.stop.grain)
		}
	}
}

// idleUntilSwitch reports whether all steps are idle until another thread takes one.
func idleUntilSwitch(steps []move) bool {
	for _, m := range steps {
		if m.thread != steps[0].thread {
			break
		}
		if !m.idle {
			return false
		}
	}
	return true
}

// branchWithin adds the schedules that preempt a thread within step i.
func (o *orders) branchWithin(steps []move, forks []fork, i int, spent cost) {
	thread, readyAfter := steps[i].thread, forks[i+1].ready
	if !steps[i].listed && !spent.redundant && readyAfter&^(1<<thread) != 0 {
		o.beyond[atLocks] = true
	}
	for k := range forks[i].operations {
		if stop := &forks[i].operations[k]; readyAfter&^(1<<stop.thread) != 0 {
			o.push(order{steps, i, move{thread: thread, stop: stop}}, spent.plus(stop.grain))
		}
	}
}

// sampler chooses random orders. The next step of each thread has a random priority,
// and the ready thread with the highest takes its step, so a step can wait while many
// others pass it. Source: Yuan, Yang and Gu, Partial Order Aware Concurrency Sampling,
// 2018, in its basic form.
type sampler struct {
	draw     *rand.Rand
	priority [maxThreads]float64 // 0: not drawn yet
}

// choose implements [chooser].
func (d *sampler) choose(_ int, ready uint64, _ int) (move, error) {
	best := first(ready)
	for ; ready != 0; ready &= ready - 1 {
		thread := first(ready)
		if d.priority[thread] == 0 {
			d.priority[thread] = 1 - d.draw.Float64()
		}
		if d.priority[thread] > d.priority[best] {
			best = thread
		}
	}
	d.priority[best] = 0
	return move{thread: uint8(best)}, nil
}

// missed implements [chooser]. A sampler chooses no stops.
func (*sampler) missed(int, *operation) error { return nil }
