package limitersuite

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/wlmsim/wlmsim/sim/check/limiterjudge"
	"github.com/wlmsim/wlmsim/wlm"
)

// rule is the number of a rule of the contract.
type rule int

const (
	ruleBounded rule = iota + 1
	ruleReturns
	ruleGrants
	ruleWakes
	ruleQueues
	ruleCancels
	ruleRestart
	ruleSurvives
)

// Contract returns the rules, in the words and the order of the guide.
func Contract() []string {
	return []string{
		"A permit is granted only while its bucket holds fewer permits than the limit.",
		"Every permit becomes available again.",
		"A search is not denied while its bucket has room.",
		"A search does not wait while its bucket has room.",
		"A search that leaves the queue frees its place.",
		"Acquire returns when its context ends.",
		"The permits of a crashed node become available again.",
		"The plugin does not panic, hang, have a data race, fail in a listener or leave goroutines behind.",
	}
}

func (r rule) String() string { return fmt.Sprintf("broken rule %d: %s", r, Contract()[r-1]) }

const (
	grace = limiterjudge.Grace
	// cancelGrace is how late Acquire may return after its context has ended, if it needs no time for a grant.
	cancelGrace = 100 * time.Millisecond
)

// judge records the first violation of a case that has ended. If untimed is true, the clock has advanced while a
// goroutine could run, so no denial or wait is held against the limiter.
func (l *ledger) judge(untimed bool) {
	end := l.now()
	calls := slices.DeleteFunc(slices.Clone(l.calls), func(c *call) bool { return c.lost || !c.began.happened() })
	judge, buckets := l.brief(calls, end)
	l.mostHeld = map[wlm.Bucket]int{}

	for _, c := range calls {
		if c.granted {
			l.checkGrant(judge, c, buckets[c.bucket])
		}
	}
	for _, c := range calls {
		l.checkReturn(c, end, untimed)
		if !l.holdsBack && !untimed {
			l.checkWait(judge, c, end)
			l.checkDenial(judge, c, buckets[c.bucket])
		}
	}
	for _, u := range l.updates {
		if u.err != nil {
			l.fail(u.notified, ruleSurvives, "%v", u.err)
		} else if u.published.happened() && !u.notified.happened() {
			l.fail(u.published, ruleSurvives, "a listener has not returned")
		}
	}
}

// brief returns a judge that knows the updates and the calls, and the calls of each bucket.
func (l *ledger) brief(calls []*call, end stamp) (*limiterjudge.Judge, map[wlm.Bucket][]*call) {
	judge := &limiterjudge.Judge{Lenient: true, Slow: l.slow}
	for _, u := range l.updates {
		if u.published.happened() {
			judge.Publish(u.state, u.published.at)
		}
		if u.notified.happened() {
			judge.Notify(u.state.Version(), u.notified.at)
		}
	}

	buckets := map[wlm.Bucket][]*call{}
	for _, c := range calls {
		buckets[c.bucket] = append(buckets[c.bucket], c)
		returned := c.returned.or(end.at)
		c.judged = limiterjudge.Call{
			Bucket: uint64(buckets[c.bucket][0].number), Group: c.bucket.Group, Limit: c.limit, Read: c.read.state.Version(),
			Began: c.began.at, Returned: returned, Granted: c.granted, Cancelled: c.contextEnd() <= returned,
		}
		judge.Add(c.judged)
		if c.released.happened() {
			judge.Release(c.judged.Bucket, c.released.at)
		}
		if c.granted {
			c.grant = limiterjudge.Grant{
				Requested: uint64(c.began.order), Acquired: uint64(c.returned.order),
				Asked: c.limit, Limit: judge.HighestLimit(c.judged, l.newestBefore(c.returned)),
			}
		}
	}
	return judge, buckets
}

// newestBefore returns the latest version of the cluster state that was published before an event.
func (l *ledger) newestBefore(s stamp) (version uint64) {
	for _, u := range l.updates {
		if u.published.before(s) {
			version = u.state.Version()
		}
	}
	return version
}

func (l *ledger) checkGrant(judge *limiterjudge.Judge, c *call, bucket []*call) {
	var holders []limiterjudge.Grant
	for _, h := range bucket {
		if h.granted && !c.returned.before(h.returned) && c.returned.before(h.releasing) {
			holders = append(holders, h.grant)
		}
	}
	l.mostHeld[c.bucket] = max(l.mostHeld[c.bucket], len(holders))
	if held, limit, overfull := judge.Overfull(c.grant, slices.Values(holders)); overfull {
		l.fail(c.returned, ruleBounded, "%v got a permit, so %s holds %d under a limit of %d", c, c.bucketName(), held, limit)
	}
}

// checkReturn fails if Acquire has outlasted its context, or if the release has not returned.
func (l *ledger) checkReturn(c *call, end stamp, untimed bool) {
	allowed := grace
	if !l.slow && !untimed {
		// A queue's timeout must not pass for a reaction to the context.
		allowed = min(cancelGrace, max(cmp.Or(l.queueTimeout, limiterjudge.Never)/2, limiterjudge.ShortWait))
	}
	returned := cmp.Or(c.returned, end)
	late := returned.at - max(c.contextEnd(), c.began.at)
	if late > allowed && !l.wasBusy(returned.at) {
		l.fail(returned, ruleCancels, "Acquire had not returned for %v, %v after its context ended", c, late)
	}
	if c.releasing.happened() && !c.released.happened() {
		l.fail(c.releasing, ruleSurvives, "the release function of %v has not returned", c)
	}
}

// wasBusy reports whether a slow limiter has finished another call shortly before a time. It may serve one call after
// the other.
func (l *ledger) wasBusy(at time.Duration) bool {
	shortlyBefore := func(s stamp) bool { return s.at > at-grace && s.at < at }
	return l.slow && slices.ContainsFunc(l.calls, func(c *call) bool { return shortlyBefore(c.returned) || shortlyBefore(c.released) })
}

func (l *ledger) checkWait(judge *limiterjudge.Judge, c *call, end stamp) {
	if c.judged.Returned-c.judged.Began > grace && judge.NeedlessWait(c.judged) > grace {
		l.withheld(cmp.Or(c.returned, end), c, ruleWakes, fmt.Sprint("waited for over ", grace))
	}
}

func (l *ledger) checkDenial(judge *limiterjudge.Judge, c *call, bucket []*call) {
	// A limiter may turn a search away if it expects the search to miss its deadline.
	if c.granted || !c.returned.happened() || c.judged.Cancelled || c.deadline > 0 {
		return
	}
	if _, needless := judge.NeedlessDenial(c.judged); needless {
		broken := ruleGrants
		if !l.slow && c.waited() > limiterjudge.ShortWait {
			broken = ruleWakes
		}
		l.withheld(c.returned, c, broken, "was denied")
	}
	if c.waited() == 0 && len(l.updates) == 1 && l.alwaysQueues && hasLostQueue(c, bucket) {
		l.fail(c.returned, ruleQueues, "%v was denied at once although the queue was empty; earlier searches could wait", c)
	}
}

// hasLostQueue reports whether only a miscount explains that c could not wait: earlier searches of its user have
// waited and left, and none has run since. A queue may also close after a few long waits, as a defense against overload.
func hasLostQueue(c *call, bucket []*call) bool {
	const manyWaits = 16
	left, longest := 0, time.Duration(0)
	for _, other := range bucket {
		switch {
		case !other.began.before(c.began):
		case other.releasing.before(c.returned), other.returned.or(limiterjudge.Never) > c.returned.at-grace:
			return false
		case !other.granted && other.waited() > 0 && other.user == c.user:
			left, longest = left+1, max(longest, other.waited())
		}
	}
	return left >= manyWaits || left > 0 && longest < deadlineAfter
}

// withheld records that a free permit was withheld from c.
func (l *ledger) withheld(when stamp, c *call, broken rule, what string) {
	// The permits that a raised limit has added cannot have been lost if they were never granted.
	wasFull := l.mostHeld[c.bucket] >= c.limit
	change, changed := l.lastLimitChange(when)
	lacksRaise := changed && change.isRaise() && change.newer.bucket == c.bucket && !wasFull
	if l.idle.before(c.began) && !lacksRaise {
		broken, l.withheldWhenIdle = ruleReturns, true
		l.lostPermit = l.lostPermit || wasFull
	}
	l.fail(when, broken, "%v %s although %s had room", c, what, c.bucketName())
}
