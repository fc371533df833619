package explore

import (
	"math/rand/v2"
	"slices"
)

// scheduleQueue holds the schedules of a single node that are still to be executed. It yields
// the schedules with the fewest preemptions first.
//
// Most races need only one or two preemptions, so this order finds the races early, and with a
// schedule that is easy to follow. The technique is called iterative context bounding
// (Musuvathi and Qadeer, 2007).
type scheduleQueue struct {
	// byCost holds the waiting schedules in groups, in the order in which the groups are
	// executed. Groups with fewer preemptions come first. Ties are broken by [granularity],
	// from coarse to fine.
	byCost [][]packedSchedule
	tree   scheduleTree
	bounds bounds
	// shuffler picks the next schedules at random among those with the fewest preemptions. It is nil until
	// [scheduleQueue.shuffle] is called.
	shuffler *rand.Rand
	// twins is used to queue only one of the schedules that differ by swapping equal actors. It is nil until
	// [scheduleQueue.keepCanonical] is called.
	twins *twins
	// beyondBound has one flag for each limit on the number of preemptions (see [bounds]). A
	// flag is set if schedules may have been skipped for exceeding that limit.
	beyondBound [numGranularities]bool
}

func newScheduleQueue(b bounds) *scheduleQueue {
	q := &scheduleQueue{bounds: b}
	q.push(noParent, branch{step: -1}, cost{})
	return q
}

// shuffle makes the queue yield the schedules with equally many preemptions in a random order, which is the same in
// every exploration. Schedules that are next to each other in the queue are so alike that they tend to miss the same
// bug. Without shuffling, a large exploration could be stopped before it has tried anything different.
func (q *scheduleQueue) shuffle() { q.shuffler = rand.New(rand.NewPCG(0, 0)) }

// keepCanonical removes the queued schedules that are not canonical (see [twins]), and keeps such schedules from
// being queued later.
func (q *scheduleQueue) keepCanonical(t *twins) {
	q.twins = t
	for i, group := range q.byCost {
		q.byCost[i] = slices.DeleteFunc(group, func(packed packedSchedule) bool {
			one := q.tree.unpack(packed)
			return one.branchStep >= 0 && !t.isCanonical(append(one.parent, one.branchMove))
		})
	}
}

// push queues the schedule that follows parent up to the branch b, and differs from parent there. c describes the
// new schedule's preemptions. It drops the schedule instead in two cases:
//
//   - The schedule has too many preemptions.
//   - The schedule repeats another schedule's order of lock and atomic operations
//     (c.redundant), and preempts a thread just before such an operation.
//
// A redundant schedule that preempts only at pause points or between actions is kept. The
// reason is that it may still reorder Go channel operations, or the events that the invariant
// checks see.
func (q *scheduleQueue) push(parent parentID, b branch, c cost) {
	if c.redundant && c.granularity != atSteps {
		return
	}
	if !q.bounds.allow(c) {
		q.beyondBound[c.granularity] = true
		return
	}
	// Decide whether to record the schedule's lock and atomic operations during its execution.
	// The record is used only to derive schedules with one more preemption. Recording takes
	// time, so skip it if those schedules would be dropped anyway.
	b.move.listsOperations = !c.redundant && q.bounds.allow(c.withPreemption(atLocks))
	i := c.preemptions*int(numGranularities) + int(c.granularity)
	for len(q.byCost) <= i {
		q.byCost = append(q.byCost, nil)
	}
	q.byCost[i] = append(q.byCost[i], q.tree.pack(parent, b))
}

// fewestPreemptions returns the number of preemptions of the next schedules. The queue must not be empty.
func (q *scheduleQueue) fewestPreemptions() int {
	return q.firstGroup() / int(numGranularities)
}

// firstGroup returns the index of the first element of q.byCost that is not empty, or -1.
func (q *scheduleQueue) firstGroup() int {
	return slices.IndexFunc(q.byCost, func(group []packedSchedule) bool { return len(group) > 0 })
}

// pop removes and returns up to n schedules, which all have the fewest preemptions. It can return
// fewer than n even if more are queued. It returns nil if the queue is empty.
func (q *scheduleQueue) pop(n int) (batch []pendingSchedule) {
	first := q.firstGroup()
	if first < 0 {
		return nil
	}
	if q.shuffler != nil {
		end := min(len(q.byCost), (q.fewestPreemptions()+1)*int(numGranularities))
		return q.popShuffled(q.byCost[first:end], n)
	}

	group := q.byCost[first]
	from := max(0, len(group)-n)
	for _, packed := range group[from:] {
		batch = append(batch, q.tree.unpack(packed))
	}
	q.byCost[first] = group[:from]
	return batch
}

// popShuffled removes and returns up to n schedules from random places in groups, which is a part of q.byCost.
func (q *scheduleQueue) popShuffled(groups [][]packedSchedule, n int) (batch []pendingSchedule) {
	for total := lengthOf(groups); total > 0 && len(batch) < n; total-- {
		i, index := 0, q.shuffler.IntN(total)
		for index >= len(groups[i]) {
			index -= len(groups[i])
			i++
		}

		group, last := groups[i], len(groups[i])-1
		batch = append(batch, q.tree.unpack(group[index]))
		group[index] = group[last]
		groups[i] = group[:last]
	}
	return batch
}

// length returns the number of queued schedules.
func (q *scheduleQueue) length() int { return lengthOf(q.byCost) }

func lengthOf(groups [][]packedSchedule) (n int) {
	for _, group := range groups {
		n += len(group)
	}
	return n
}

// branch derives new schedules from an executed schedule, and queues them. Each new schedule
// changes one step. The new schedule either runs a different thread in that step, or interrupts
// the step just before a lock or atomic operation.
//
// steps and choices were recorded while the given schedule was executed. That schedule itself differs from its
// parent at executed.branchStep. Other threads are tried only after that step, and interruptions only from that
// step on. A change at an earlier point would repeat a schedule that an earlier call has derived.
func (q *scheduleQueue) branch(executed *pendingSchedule, steps []move, choices []choicePoint) {
	queued := q.length()
	parent := q.tree.addParent(executed, steps)
	q.branchFrom(parent, steps, choices, executed.branchStep)
	if q.length() == queued {
		q.tree.dropLastParent()
	}
}

func (q *scheduleQueue) branchFrom(parent parentID, steps []move, choices []choicePoint, branchStep int) {
	var prefixCost cost
	var started uint64 // This is the set of the threads that have taken a step.
	for i, taken := range steps {
		ready := choices[i].ready
		for others := ready &^ (1 << taken.thread); i > branchStep && others != 0; others &= others - 1 {
			next := move{thread: uint8(lowestThread(others)), skipsEmptySteps: emptyUntilSwitch(steps[i:])}
			if q.twins == nil || q.twins.mayRun(next.thread, started) {
				q.push(parent, branch{i, next}, prefixCost.afterMove(ready, steps[:i], next))
			}
		}
		started |= 1 << taken.thread
		prefixCost = prefixCost.afterMove(ready, steps[:i], taken)
		switch {
		case i+1 == len(steps):
		case taken.interruptAt == nil && i >= branchStep:
			q.branchAtOperations(parent, steps, choices, i, prefixCost)
		case taken.interruptAt == nil:
		case taken.interruptAt.thread == int(steps[i+1].thread):
			// This step interrupted a thread, but the same thread continued right away because
			// no other thread could run. The interruption thus changed nothing. New schedules
			// have already been derived from the uninterrupted execution, so stop here.
			return
		default:
			prefixCost = prefixCost.withPreemption(taken.interruptAt.granularity)
		}
	}
}

// emptyUntilSwitch looks at the thread that takes steps[0], up to the point where another
// thread takes over. It reports whether all of that thread's steps are marked empty. An empty
// step performs no lock or atomic operation and wakes no other thread.
func emptyUntilSwitch(steps []move) bool {
	for _, m := range steps {
		if m.thread != steps[0].thread {
			break
		}
		if !m.empty {
			return false
		}
	}
	return true
}

// branchAtOperations derives new schedules from an executed schedule, and queues them. Each new
// schedule interrupts steps[i] just before one of the lock or atomic operations recorded for
// that step. An interruption is left out if there would be no other thread to switch to.
func (q *scheduleQueue) branchAtOperations(parent parentID, steps []move, choices []choicePoint, i int, prefixCost cost) {
	thread := steps[i].thread
	readyAfter := choices[i+1].ready
	// This step's lock and atomic operations were not recorded, because the schedule has no
	// preemptions to spare. With a higher limit, the step might have been interrupted to run
	// another thread. Set the flag that makes the report mention the limit.
	if !steps[i].listsOperations && !prefixCost.redundant && readyAfter&^(1<<thread) != 0 {
		q.beyondBound[atLocks] = true
	}
	for k := range choices[i].operations {
		if op := &choices[i].operations[k]; readyAfter&^(1<<op.thread) != 0 {
			q.push(parent, branch{i, move{thread: thread, interruptAt: op}}, prefixCost.withPreemption(op.granularity))
		}
	}
}
