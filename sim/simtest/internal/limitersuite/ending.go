package limitersuite

import (
	"slices"
	"time"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/sim/interleave"
	"github.com/wlmsim/wlmsim/wlm"
)

const (
	// maxProbed is how many buckets the ending fills, and how many permits of each must recover.
	maxProbed = 8
	// maxIdleWait is how long a limiter that holds permits back may let a search wait while nothing runs. If its
	// timers use up maxDrainSteps before that, minIdleWait is enough for a failure.
	maxIdleWait, minIdleWait = time.Hour, 5 * time.Minute
	maxDrainSteps            = 250_000
	// lightLoad is how many quick searches a queue gets to forget the slow ones.
	lightLoad = 256
	// timePerRelease is how long a limiter's worker may take for each release of a backlog.
	timePerRelease = 20 * time.Millisecond
)

// finish plays the ending that all cases share. It makes a wrong count or a forgotten waiter visible.
func (d *driver) finish() {
	if d.holdsBack {
		d.watchIdleWaiter()
	}
	// A count that was dropped while group g had no limit shows only when it has one again.
	if d.latest.Mode() != cluster.Enabled {
		d.act("enable")
	}
	d.act("create")
	if limitOf(d.latest, d.latest.GroupNamed("g").ID) == 0 {
		d.act("limit:1")
	}
	d.pause(time.Minute, d.updates[len(d.updates)-1].isNotified)
	d.sleep(quiet)
	if d.crashed.happened() {
		d.checkRecovery(ruleRestart)
		d.sleep(quiet)
	}

	if d.holdsBack && d.pick(running, "") == nil {
		d.drain() // A new search could wake a forgotten waiter, and so hide the bug.
	}
	d.fill()
	d.drain()
	d.wait(quiet + time.Duration(d.backlog())*timePerRelease)
	if d.holdsBack || d.scheduler.ClockRanEarly() { // Otherwise a lost permit shows in a denial or a wait.
		d.checkRecovery(ruleReturns)
	}
	d.idle = d.now()
	extra := d.fill()
	if !d.holdsBack {
		if d.slow {
			d.sleep(quiet)
		}
		// If more than the extra searches wait, a permit may be lost. The judge excuses the last second before their
		// cancellation, in which each of them may have held the permit.
		d.pause(2*quiet, func() bool { return d.count(waiting) <= extra })
		d.checkQueue()
	}
	d.cancelAll()
	if d.slow {
		d.sleep(quiet) // Let the last releases reach a store that outlives the case.
	}
}

// checkQueue checks that a search may still wait in the bucket that [driver.fill] has filled last. A queue may close
// for a while after an overload, so it first gets time and a light load to reopen.
func (d *driver) checkQueue() {
	denied := d.deniedItsPlace()
	if denied == nil {
		return
	}
	d.drain()
	d.wait(time.Hour)
	for range lightLoad {
		d.reach(denied)
	}
	d.sleep(quiet)
	d.fill()
	if denied = d.deniedItsPlace(); denied != nil {
		d.fail(denied.returned, ruleQueues, "%v was denied at once although the queue was empty; earlier searches could wait.\n"+
			"That still happened after a long pause and a light load, which is not shown.", denied)
	}
}

// deniedItsPlace returns the latest search if it was denied at once while none was waiting, and an equal search has
// left the queue before. Otherwise it returns nil.
func (d *driver) deniedItsPlace() *call {
	last := d.calls[len(d.calls)-1]
	if !d.alwaysQueues || last.phase() != ended || d.count(waiting) > 0 {
		return nil
	}
	interleave.Setup(func() {}) // This lets the race detector see that the fields of ended searches have been written.
	leftTheQueue := func(c *call) bool {
		return c.phase() == ended && !c.lost && c.bucket == last.bucket && c.user == last.user && c.limit == last.limit && c.waited() > 0
	}
	if last.granted || last.waited() > 0 || !slices.ContainsFunc(d.calls, leftTheQueue) {
		return nil
	}
	return last
}

// backlog returns how many releases a limiter's worker may have to catch up on. It is 0 for a small
// case, for which [quiet] is enough.
func (d *driver) backlog() (n int) {
	for _, p := range d.probed() {
		n += p.limit / 20 * 20
	}
	return n + len(d.calls)/100*20
}

// probed returns one search of each of the first buckets that the case has used, and that still have a limit.
func (d *driver) probed() (calls []*call) {
	for _, c := range append(slices.Clip(d.calls), &call{group: "g", user: usualUser}) {
		b, limit := bucketOf(d.latest, c.group, c.user)
		known := slices.ContainsFunc(calls, func(other *call) bool { return other.bucket == b })
		if limit > 0 && !known && len(calls) < maxProbed {
			calls = append(calls, &call{group: c.group, user: c.user, bucket: b, limit: limit})
		}
	}
	return calls
}

// fill requests the free permits of each bucket, and one more. It returns the number of buckets.
func (d *driver) fill() int {
	probed := d.probed()
	for _, p := range probed {
		for range max(p.limit-d.open(p.bucket), 0) + 1 {
			d.search("search", p.group, p.user, nil)
		}
	}
	time.Sleep(tick)
	return len(probed)
}

// drain ends all searches, and lets those that wait have their turns.
func (d *driver) drain() {
	d.draining.Store(true)
	defer d.draining.Store(false)
	for d.pick(running, "") != nil {
		d.act("end")
	}
	patience := 2 * quiet
	if d.holdsBack {
		patience = maxIdleWait
	}
	if stuck := d.awaitEnds(patience); stuck > minIdleWait && d.count(waiting) > 0 {
		d.fail(d.now(), ruleWakes, "%v still waits, although no permit has been held for %v", d.pick(waiting, ""), stuck)
	}
	d.cancelAll()
}

// awaitEnds waits until all searches have ended. If nothing happens for up to patience, it gives up, and returns
// for how long nothing has happened. It also gives up after maxDrainSteps.
func (d *driver) awaitEnds(patience time.Duration) (stuck time.Duration) {
	lastStep := d.scheduler.Steps() + maxDrainSteps
	for d.open(wlm.Bucket{}) > 0 && !d.isPast(lastStep) {
		before := d.eventCount()
		progressed := func() bool { return d.eventCount() > before || d.open(wlm.Bucket{}) == 0 }
		waited := d.pauseUntilStep(lastStep, patience, progressed)
		if !progressed() {
			return waited
		}
	}
	return 0
}

func (d *driver) cancelAll() {
	for _, c := range d.calls {
		if c.phase() != ended && !c.picked {
			d.cancel(c)
		}
	}
	d.awaitEnds(quiet)
}
