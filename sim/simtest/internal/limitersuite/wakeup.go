package limitersuite

import (
	"slices"
	"time"

	"github.com/wlmsim/wlmsim/sim/check/limiterjudge"
	"github.com/wlmsim/wlmsim/sim/interleave"
)

// A limiter that holds permits back may let a search wait until its timeout, even while no permit is held. From
// outside, that looks like a lost wake-up. A second run of the same schedule tells them apart. In it, an equal search
// arrives halfway through the wait. If a permit is then granted, the limiter was not holding it back, and it had the
// other half of the wait to hand it to the waiter.
//
// The rule applies only while no permit is held. Otherwise an adaptive limiter may well have widened its window on
// a timer, and leave its waiters to the next release.

// forgottenWaiters has the length of each wait that ended in a denial although no permit was held. The key is the
// fingerprint of the schedule at the end of the case's own moments.
type forgottenWaiters map[uint64]time.Duration

// idleWaiter is a search that was waiting at the end of the case's own moments, while no permit was held.
type idleWaiter struct {
	*call
	schedule uint64
	since    stamp
}

// watchIdleWaiter looks for an [idleWaiter]. If an earlier run of the schedule has denied that search, it sends the
// equal search.
func (d *driver) watchIdleWaiter() {
	w := d.pick(waiting, "")
	if w == nil || d.count(running) > 0 {
		return
	}
	schedule := d.scheduler.Fingerprint()
	interleave.Setup(func() {}) // This lets the race detector see that the search's fields have been written.
	if b, limit := bucketOf(d.latest, w.group, w.user); b != w.bucket || limit != w.limit || w.deadline > 0 {
		return
	}
	waited, known := d.toProbe[schedule]
	if !known {
		d.idleWaiter = &idleWaiter{w, schedule, d.now()}
		return
	}

	d.sleep(w.sent + waited/2 - time.Since(d.began))
	if w.phase() != waiting || d.count(running) > 0 {
		return
	}
	d.search("search", w.group, w.user, nil)
	d.pause(waited/8, func() bool { return d.count(running) > 0 })
	if d.count(running) > 0 {
		d.fail(d.now(), ruleWakes, "%v was not woken although no permit was held: one was granted as soon as %v arrived.\n"+
			"In a run without %[2]v, %[1]v is denied after %[3]v", w, d.calls[len(d.calls)-1], waited)
	}
}

// noteForgottenWaiter records the [idleWaiter] if it was denied, and if no permit was held for the second half of
// its wait.
func (d *driver) noteForgottenWaiter() {
	w := d.idleWaiter
	if w == nil || w.granted || !w.returned.happened() || w.contextEnd() <= w.returned.at {
		return
	}
	grantedMeanwhile := slices.ContainsFunc(d.calls, func(c *call) bool {
		return c.granted && w.since.before(c.returned) && c.returned.at <= w.returned.at
	})
	if !grantedMeanwhile && w.waited() > limiterjudge.ShortWait && w.since.at <= w.sent+w.waited()/2 {
		d.noted[w.schedule] = w.waited()
	}
}
