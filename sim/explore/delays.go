package explore

import (
	"fmt"
	"slices"

	"github.com/wlmsim/wlmsim/internal/english"
	"github.com/wlmsim/wlmsim/sim/check"
	simworld "github.com/wlmsim/wlmsim/sim/internal/world"
	"github.com/wlmsim/wlmsim/sim/result"
)

// delay says what a schedule of a whole cluster has kept waiting while an election step or the stall advanced the
// clock. The higher the value, the less likely "wlmsim run" is to show the schedule's outcome for the same actions,
// because a run delays nothing unless the file injects a fault that does.
type delay uint8

const (
	noDelay      delay = iota
	lagDelay           // Only appliers have waited, or messages to and from crashed nodes.
	requestDelay       // A request or a message between running nodes has waited, and may have timed out.
)

// delayedThreads returns the set of the threads that would wait if the clock advanced now. An actor that is
// between two actions is not delayed, since a client may send its request at any time.
func (x *execution) delayedThreads() uint64 { return x.readyThreads() &^ x.actorsBeforeAction() }

// delayOf returns the kind of [delay] that results if the given threads wait while the clock advances. Holding back
// a crashed node's gossip messages counts only as a lagDelay, because they are not between running nodes. This
// differs from [execution.threadsThatMayLag], which does not include those messages.
func (x *execution) delayOf(delayed uint64) delay {
	switch {
	case delayed == 0 || x.singleNode:
		return noDelay
	case delayed&^x.applierThreads&^x.channelsOfCrashedNodes(simworld.GossipPort, simworld.RaftPort) == 0:
		return lagDelay
	}
	return requestDelay
}

// threadsThatMayLag returns the set of the threads that an election step may keep waiting, even in a schedule that
// must delay no request (see [program.sparesRequests]).
//
// Appliers may wait, because a slow applier is the cause of the registration lag, which explorations are meant to
// find. A crashed node's Raft messages may wait, as if they had been lost in the crash. Raft messages between
// running nodes may not wait: the leader would step down, and fail the writes in flight. No gossip message may wait
// either, because gossip tells a search that a node has crashed, so that the search can try a replica.
func (x *execution) threadsThatMayLag() uint64 {
	return x.applierThreads | x.channelsOfCrashedNodes(simworld.RaftPort)
}

// channelsOfCrashedNodes returns the set of the threads that deliver messages to or from a crashed node,
// on the given ports.
func (x *execution) channelsOfCrashedNodes(ports ...int) (set uint64) {
	x.mu.Lock()
	defer x.mu.Unlock()
	for c, threads := range x.threadsOfChannel {
		endHasCrashed := x.nodeStates[c.from] == crashed || x.nodeStates[c.to] == crashed
		if !endHasCrashed || !slices.Contains(ports, c.port) {
			continue
		}
		for _, thread := range threads {
			set |= 1 << thread
		}
	}
	return set
}

// describeDelay returns a phrase such as ", which delays m1.applier", or "" if no thread is delayed. The step table
// appends the phrase to the row of a step that advances the clock.
func (p *program) describeDelay(delayed uint64) string {
	if delayed == 0 {
		return ""
	}
	var names []string
	for ; delayed != 0; delayed &= delayed - 1 {
		names = append(names, p.threads[lowestThread(delayed)])
	}
	const shownThreads = 6
	return ", which delays " + english.List(names, shownThreads)
}

// delayNote returns a note that names the checks that have failed only in schedules with a [requestDelay]. Without
// the note, the reader would blame the file's faults for a failure that may need the delay.
func (ex *explorer) delayNote(checks []result.Check) []result.Warning {
	var names []string
	line := 0
	for _, c := range checks {
		// c.Schedule is the failing schedule with the least delay. If it delays a request, all failing schedules
		// do.
		if c.Verdict != check.Failed || ex.delayOfExample(c.Schedule) != requestDelay {
			continue
		}
		if names == nil {
			line = c.Line
		}
		names = append(names, fmt.Sprintf("%q", c.Name))
	}
	if names == nil {
		return nil
	}

	where := "only in schedules"
	if ex.options.Schedule != nil {
		// Drop the word "only" for a replay, which says nothing about other schedules.
		where = "in a schedule"
	}
	message := fmt.Sprintf("%s failed %s in which a request between running nodes was delayed; ",
		english.Enumerate(names), where)
	if ex.delaying.sought != nil {
		message += "such delays were allowed because the outcome of " + english.Enumerate(ex.delaying.sought) + " was missing; "
	}
	message += "the failure may also happen on a normal network, or only on a slow one: " +
		"to check it with wlmsim run, write the actions as steps with times such as at: 1s..1.03s"
	return []result.Warning{{Line: line, Message: message, Subject: result.DelaySubject}}
}

// delayOfExample returns the delay of the [example] with the given schedule, or noDelay if there is none.
func (ex *explorer) delayOfExample(schedule string) delay {
	var examples []*example
	for _, o := range ex.outcomes {
		examples = append(examples, &o.example)
	}
	for _, f := range ex.failures {
		examples = append(examples, &f.example)
	}
	if ex.deadlock != nil {
		examples = append(examples, &ex.deadlock.example)
	}

	for _, e := range examples {
		if e.delay != noDelay && ex.schedule(e.steps).String() == schedule {
			return e.delay
		}
	}
	return noDelay
}
