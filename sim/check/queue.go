package check

import (
	"cmp"
	"container/list"
	"maps"
	"slices"
	"time"

	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/sim/check/limiterjudge"
	"github.com/wlmsim/wlmsim/sim/history"
)

// requestQueues checks the three invariants of request queues. A [queueReplay] checks their sizes and their order. At
// the end of the run, [limiterjudge.Judge] says whether a search has waited beside a free permit.
//
// Whether a search may wait at all, or may leave without a permit, is checked by [admissionMatches].
type requestQueues struct {
	judges
	bounded, ordered, moves queueCheck

	replays map[incarnation]*queueReplay
	ended   map[incarnation]bool
	// joinedAt has the time at which each search has joined its queue, until it reports the end of its wait.
	joinedAt map[request]time.Duration
	// threadsStoodStill is true once an exploration has advanced the clock while threads could run.
	threadsStoodStill bool
	finished          bool
}

// queueCheck has the findings of one of the three invariants.
type queueCheck struct {
	findings
	queues *requestQueues
	idle   string // the message if the run had nothing to check
}

// settleTime is how long a search may wait beside a free permit. A hand-over takes no time, but each step of an
// exploration takes a few nanoseconds.
const settleTime = time.Millisecond

func newRequestQueues(m *model) *requestQueues {
	c := &requestQueues{
		judges:  newJudges(m),
		replays: map[incarnation]*queueReplay{}, ended: map[incarnation]bool{}, joinedAt: map[request]time.Duration{},
	}
	const nobodyWaited = "no search waited in a request queue"
	c.bounded = queueCheck{queues: c, idle: nobodyWaited}
	c.ordered = queueCheck{queues: c, idle: "no waiting search got a permit"}
	c.moves = queueCheck{queues: c, idle: nobodyWaited}
	return c
}

// timeOf returns the time of an event. In an exploration, e.At is the number of a step, but the clock has not advanced
// since that step.
func (c *requestQueues) timeOf(e *history.Event) time.Duration {
	if c.model.clockless {
		return clockTime()
	}
	return e.At
}

func (c *requestQueues) observe(e *history.Event) {
	switch probe.Step(e.Kind) {
	case history.TimePassed:
		c.threadsStoodStill = true
	case history.NodeCrashed, history.NodeStopped:
		c.ended[incarnationOf(e)] = true
	case probe.ApplierPublished, probe.ApplierNotified:
		c.seeState(e, c.timeOf(e))
	case probe.Released:
		entry(c.nodes, incarnationOf(e)).Release(e.Bucket, c.timeOf(e))
	case probe.Queued, probe.Dequeued, probe.Acquired, probe.Rejected:
		if e.Values.Sequence > 0 && !c.ended[incarnationOf(e)] {
			c.observeDecision(e)
		}
	}
}

func (c *requestQueues) observeDecision(e *history.Event) {
	now := c.timeOf(e)
	judge, d := c.seeState(e, now), queueDecision{*e, now}
	if judge.StateAt(e.Version) == nil {
		for _, check := range []*queueCheck{&c.bounded, &c.ordered, &c.moves} {
			check.notChecked("the nodes' cluster states were not recorded")
		}
		c.ended[incarnationOf(e)] = true // The replay cannot go on without this decision.
		return
	}

	switch r := requestOf(e); probe.Step(e.Kind) {
	case probe.Queued:
		c.joinedAt[r] = now
	case probe.Acquired:
		judge.Add(limiterjudge.Call{Bucket: e.Bucket, Began: now, Returned: now, Granted: true})
	case probe.Dequeued:
		d.at = min(now, c.joinedAt[r]+e.Values.Waited)
		delete(c.joinedAt, r)
		judge.Add(limiterjudge.Call{Bucket: e.Bucket, Began: d.at, Returned: d.at, Granted: e.Values.Granted})
		if e.Values.Granted && e.Values.Cancelled { // The search has passed its permit on, and reports no release.
			judge.Release(e.Bucket, now)
		}
	}
	c.replayOf(incarnationOf(e), judge).add(d)
}

func (c *requestQueues) replayOf(process incarnation, judge *limiterNode) *queueReplay {
	if c.replays[process] == nil {
		judge.RequestQueue = true
		c.replays[process] = &queueReplay{
			checks: c, judge: judge, early: map[uint64]queueDecision{},
			waiters: map[string]*list.Element{}, buckets: map[uint64]*replayedQueue{}, inGroup: map[string]int{},
		}
	}
	return c.replays[process]
}

// Finish implements [Check].
func (c *queueCheck) Finish(f *Facts) Result {
	if !c.queues.finished {
		c.queues.finished = true
		c.queues.finish(f)
	}
	return c.result(c.idle)
}

func (c *requestQueues) finish(f *Facts) {
	for _, final := range f.Incarnations {
		process := incarnation{final.Node, final.Number}
		if r := c.replays[process]; r != nil && !c.ended[process] && final.Running == 0 && len(r.waiters)+len(r.early) > 0 {
			c.moves.fail("a search never left its request queue", "%v has no running search, but %d still wait", process, len(r.waiters))
		}
	}

	timesAreUnknown := c.model.unseenDelays || c.threadsStoodStill || f.ClockRanEarly
	byName := func(a, b incarnation) int { return cmp.Or(cmp.Compare(a.node, b.node), a.number-b.number) }
	for _, process := range slices.SortedFunc(maps.Keys(c.replays), byName) {
		r := c.replays[process]
		for i := range r.waits {
			if timesAreUnknown {
				c.moves.notChecked("goroutines could stand still while the clock advanced, so the end of a wait has no exact time")
				return
			}
			c.judgeWait(r.judge, &r.waits[i])
		}
	}
}

func (c *requestQueues) judgeWait(judge *limiterNode, w *waitAtHead) {
	c.moves.exercised = true
	if needless := judge.NeedlessWait(w.Call); needless > settleTime {
		c.moves.fail("a search waited in a request queue although it could have started",
			"%v waited %s longer than it had to, and left the queue at %v", w.search, needless.Round(time.Millisecond).String(), w.reportedAt)
	}
	if w.Granted && judge.Replaced(w.leftIn, w.Returned-settleTime) {
		c.bounded.fail("a waiting search got a permit under an outdated limit",
			"%v got its permit under version %d of the cluster state, although its node had published a newer one, at %v",
			w.search, w.leftIn, w.reportedAt)
	}
}
