package interleave

import (
	"fmt"
	"slices"
	"time"
)

// A repeating timer can hide a deadlock. If the body is blocked forever while a heartbeat goroutine wakes every
// second, there is always a next step, and the schedule reaches Options.MaxSteps as a livelock would. The steps
// that repeat forever, here those of the clock and the heartbeat, are called ticks. This file recognizes such a
// deadlock, and keeps the ticks from filling its report.

// minRecurrences is how often an [action] must occur in the second half of a schedule to count as going on
// forever. A rarer action stays in the report, since it may be the bug, such as the step at which a limiter
// loses a permit.
const minRecurrences = 4

// ranInSecondHalf reports whether the goroutine t has run in the second half of a schedule that has
// reached Options.MaxSteps.
func (x *execution) ranInSecondHalf(t *thread) bool { return t.last >= x.halfway }

// onlyTicks reports whether a schedule that has reached Options.MaxSteps is really a deadlock: for its
// whole second half, the test body was blocked while repeating timers woke other goroutines. It reports
// false if a long timer was pending for all that time, since that timer might still wake the body.
func (x *execution) onlyTicks() bool {
	bodyBlocked := !x.ranInSecondHalf(x.threads[0])
	return bodyBlocked && x.clock.idleStep >= x.halfway && !x.clock.lastTimerHalfway.After(time.Now())
}

// deadlockBesideTicks returns the failure for goroutines that are deadlocked while timers keep others
// running. One of those others may be a harmless heartbeat, or may poll for a permit that is lost. Their
// steps look alike, so the report names them all, after the blocked goroutines.
func (x *execution) deadlockBesideTicks() failure {
	var blocked, ticking []*thread
	for _, t := range x.threads {
		if x.ranInSecondHalf(t) {
			ticking = append(ticking, t)
		} else {
			blocked = append(blocked, t)
		}
	}
	text := fmt.Sprintf("these goroutines stayed blocked for %v, while a repeating timer woke only others",
		time.Since(x.clock.began))
	wakes := x.wakesInSecondHalf()
	text += x.describe(blocked)
	text += describeStates(ticking, func(t *thread) waitState { return x.tickingStateOf(t, wakes[t]) })
	return failure{kind: deadlock, text: text, steps: withoutTicks(x.steps, x.ticks())}
}

// wakesInSecondHalf returns, for each goroutine, the sites at which it woke during the second half of the
// schedule, in order.
func (x *execution) wakesInSecondHalf() map[*thread][]*site {
	wakes := map[*thread][]*site{}
	for _, s := range x.steps[x.halfway:] {
		if s.op == opWake {
			wakes[s.by] = append(wakes[s.by], s.site)
		}
	}
	return wakes
}

// tickingStateOf describes a goroutine that has run in the second half of a schedule that has reached
// Options.MaxSteps. wakes lists the sites at which it woke in that half. The description names the last of them,
// and not the goroutine's current position, which is an arbitrary point of its loop. A goroutine that has left the
// loop, or never had one, is described by [execution.stateOf].
func (x *execution) tickingStateOf(t *thread, wakes []*site) waitState {
	waitsElsewhere := !t.Ready && !slices.Contains(wakes, x.sites.of(t.record))
	if len(wakes) == 0 || waitsElsewhere {
		return x.stateOf(t)
	}
	at := wakes[len(wakes)-1]
	return waitState{keepsWaking, at.String() + at.listFrames("called by", at.callers())}
}

// ticks reports for each step whether it is a tick: a part of the activity that repeats forever. Every move of the
// clock is a tick. So is a step of an endless goroutine, if its [action] recurs in the second half of the
// schedule. A goroutine is endless if it runs in the second half and has not ended. It also counts as endless if
// goroutines keep starting at the same site in that half.
//
// In particular, three kinds of steps are not ticks, and so stay in the report. The first are the polls of a
// goroutine that finally gets its permit and ends, even if another goroutine still polls at the same line. The
// second are the steps of an endless goroutine whose action is rare in the second half; see [minRecurrences]. The
// third are the steps outside the default order, because a loop that resumes after a preemption can overwrite what
// another goroutine has just stored.
func (x *execution) ticks() []bool {
	occurrences := map[action]int{}
	for _, s := range x.steps[x.halfway:] {
		occurrences[s.action()]++
	}
	endless := map[*thread]bool{}
	isTick := make([]bool, len(x.steps))
	for i, s := range x.steps {
		recurs := occurrences[s.action()] >= minRecurrences
		if s.startsGoroutine() {
			endless[s.by] = recurs || (x.ranInSecondHalf(s.by) && !s.by.Ended)
		}
		goesOnForever := s.by == nil || (endless[s.by] && recurs)
		isTick[i] = goesOnForever && !s.isReordered()
	}
	return isTick
}

// withoutTicks returns the steps for the table. isTick is the result of [execution.ticks], which marks the steps
// that repeat forever. withoutTicks cuts off the final ticks, and labels each earlier series of ticks so that it
// becomes one row. Consecutive steps of one goroutine are never divided: if one of them is not a tick, the ticks
// before and after it stay visible too.
func withoutTicks(steps []step, isTick []bool) []step {
	steps = slices.Clone(steps)
	shown := 0 // shown is the index after the last step that must stay visible.
	for first := 0; first < len(steps); {
		end := first + 1
		for end < len(steps) && steps[end].by == steps[first].by {
			end++
		}
		if slices.Contains(isTick[first:end], false) {
			labelTicks(steps[shown:first], steps[first])
			shown = end
		}
		first = end
	}
	return steps[:shown]
}

// labelTicks gives a series of ticks, the steps that repeat forever (see [execution.ticks]), a group label, so
// that the table shows them as one row. It does nothing unless the clock moves at least twice in the series. The
// labelled steps begin at the clock's first move.
//
// next is the step after the series. If next deviates from the default order, the labelled steps end at the
// clock's last move, so that the table shows which goroutine was preempted.
func labelTicks(ticks []step, next step) {
	var moves []int
	for i, s := range ticks {
		if s.by == nil {
			moves = append(moves, i)
		}
	}
	if len(moves) < 2 {
		return
	}

	if next.deviates {
		ticks = ticks[:moves[len(moves)-1]+1]
	}
	for i := moves[0]; i < len(ticks); i++ {
		ticks[i].groupLabel = fmt.Sprintf("the simulated clock advances %d times", len(moves))
	}
}
