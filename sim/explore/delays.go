package explore

import (
	"fmt"
	"slices"

	"github.com/wlmsim/wlmsim/internal/english"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/internal/delaynote"
	"github.com/wlmsim/wlmsim/sim/result"
	simworld "github.com/wlmsim/wlmsim/sim/world"
)

// delay says what a schedule of a whole cluster has kept waiting while an election step or the stall
// advanced the clock. The higher it is, the less a run of the same actions is likely to show the schedule's
// outcome, because a run delays nothing unless a fault says so.
type delay uint8

const (
	noDelay      delay = iota
	lagDelay           // Only appliers have waited, or messages to and from crashed nodes.
	requestDelay       // A request or a message between running nodes has waited, and may have timed out.
)

// delayedThreads returns the set of the threads that would wait if the clock advanced now. An actor that is
// between two actions is not delayed, since a client may send its request at any time.
func (x *execution) delayedThreads() uint64 { return x.readyThreads() &^ x.actorsBeforeAction() }

// delayOf classifies the set of the threads that wait during a step of the clock. A crashed node's gossip
// messages are not among the [execution.threadsThatMayLag], but neither are they between running nodes.
func (x *execution) delayOf(delayed uint64) delay {
	switch {
	case delayed == 0 || x.singleNode:
		return noDelay
	case delayed&^x.applierThreads&^x.channelsOfCrashedNodes(simworld.GossipPort, simworld.RaftPort) == 0:
		return lagDelay
	}
	return requestDelay
}

// threadsThatMayLag returns the set of the threads that may wait across an election even if requests must not.
//
// A slow applier is what the registration lag is made of. A crashed node's Raft messages may come late,
// as if they had been lost with it. Those between running nodes may not: the leader would step down, and
// fail the writes in flight. Nor may any gossip message, since a search learns from one that a node has
// crashed, and then tries a replica.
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

// describeDelay returns the words that follow the time in the row of a step of the clock, or "".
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

// delayNote names the failed checks that have failed only in schedules with a [requestDelay]. Without it, the
// reader would blame the file's faults.
func (ex *explorer) delayNote(checks []result.Check) []result.Warning {
	var names []string
	line := 0
	for _, c := range checks {
		// A check shows its schedule with the least delay.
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
	if ex.options.Schedule != nil { // A replay knows nothing of other schedules.
		where = "in a schedule"
	}
	message := fmt.Sprintf("%s failed %s in which a request between running nodes was delayed; ",
		english.Enumerate(names), where)
	if ex.delaying.sought != nil {
		message += "such delays were allowed because the outcome of " + english.Enumerate(ex.delaying.sought) + " was missing; "
	}
	message += "the failure may also happen on a normal network, or only on a slow one: " +
		"to check it with wlmsim run, write the actions as steps with times such as at: 1s..1.03s"
	return []result.Warning{{Line: line, Message: message, Subject: delaynote.Subject}}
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
