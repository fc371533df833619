package limitersuite

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/sim/check/limiterjudge"
	"github.com/wlmsim/wlmsim/wlm"
)

// ledger records a case, and judges it when it has ended. It has no lock, which would hide the limiter's data races
// from the race detector. It needs none, because package interleave runs one goroutine at a time.
type ledger struct {
	habits
	holdsBack bool

	began   time.Time
	events  int
	calls   []*call
	updates []*stateUpdate
	crashed stamp
	idle    stamp // idle is when all searches had ended, and the last count of the permits began.

	misuse           error      // misuse says why the plugin could not be started.
	broken           *violation // broken is the first violation, or nil.
	withheldWhenIdle bool       // withheldWhenIdle is true if a free permit was withheld even after idle.
	lostPermit       bool       // lostPermit is true if that permit's bucket had once been full, so it has lost a permit since.
	mostHeld         map[wlm.Bucket]int
}

type violation struct {
	when   stamp
	rule   rule
	detail string
}

//go:norace
func (l *ledger) now() stamp {
	l.events++
	return stamp{l.events, time.Since(l.began)}
}

//go:norace
func (l *ledger) eventCount() int { return l.events }

// open returns the number of searches in a bucket that wait or run. The zero bucket stands for all.
//
//go:norace
func (l *ledger) open(b wlm.Bucket) (n int) {
	for _, c := range l.calls {
		// The race detector sees a comparison of whole structs, even in this function.
		same := b.Group == c.bucket.Group && b.By == c.bucket.By && b.Principal == c.bucket.Principal
		if c.phase() != ended && (b.Group == "" || same) {
			n++
		}
	}
	return n
}

func (l *ledger) count(p phase) (n int) {
	for _, c := range l.calls {
		if c.phase() == p {
			n++
		}
	}
	return n
}

// limitChange describes two searches of one bucket that have read different limits.
type limitChange struct {
	older, newer *call // newer has read the newer cluster state, although it may have come first.
}

func (c limitChange) isRaise() bool { return c.newer.limit > c.older.limit }

// lastLimitChange returns the last change that the limiter has seen in its calls before an event, if there is one.
func (l *ledger) lastLimitChange(until stamp) (change limitChange, found bool) {
	previous := map[wlm.Bucket]*call{}
	for _, c := range l.calls {
		if !c.began.before(until) {
			continue
		}
		if p := previous[c.bucket]; p != nil && p.limit != c.limit {
			change, found = limitChange{older: p, newer: c}, true
			if c.read.state.Version() < p.read.state.Version() {
				change = limitChange{older: c, newer: p}
			}
		}
		previous[c.bucket] = c
	}
	return change, found
}

// fail records a violation, unless there is an earlier one.
func (l *ledger) fail(when stamp, broken rule, format string, args ...any) {
	if l.broken == nil || when.order < l.broken.when.order {
		l.broken = &violation{when, broken, fmt.Sprintf(format, args...)}
	}
}

// stamp is the time of an event, and its place in the order of all events. The zero value is "not yet".
type stamp struct {
	order int
	at    time.Duration
}

func (s stamp) happened() bool      { return s.order > 0 }
func (s stamp) before(t stamp) bool { return s.happened() && (!t.happened() || s.order < t.order) }

// or returns the time of the event, or the given time if the event has not happened.
func (s stamp) or(otherwise time.Duration) time.Duration {
	if s.happened() {
		return s.at
	}
	return otherwise
}

// stateUpdate is one version of the cluster state.
type stateUpdate struct {
	what                string
	state               *cluster.State
	prev                *stateUpdate
	lags                bool
	published, notified stamp
	err                 error
}

//go:norace
func (u *stateUpdate) isNotified() bool { return u.notified.order > 0 }

// call is one search of a case.
type call struct {
	number      int
	group, user string
	sent        time.Duration
	deadline    time.Duration // deadline is 0 if the context has none.
	end         chan struct{}
	cancel      context.CancelFunc
	picked      bool // picked is true once a word has ended or cancelled the search.
	lost        bool // lost is true if the search's node has crashed.

	read          *stateUpdate
	bucket        wlm.Bucket
	limit         int
	granted, done bool

	began, returned, cancelled, releasing, released stamp

	// judged and grant describe the call to the judge. They are set when the case has ended.
	judged limiterjudge.Call
	grant  limiterjudge.Grant
}

type phase int

const (
	waiting phase = iota
	running
	ended
)

//go:norace
func (c *call) phase() phase {
	switch {
	case c.done || c.lost:
		return ended
	case c.granted:
		return running
	}
	return waiting
}

//go:norace
func (c *call) waited() time.Duration { return c.returned.at - c.began.at }

func (c *call) contextEnd() time.Duration {
	return min(c.cancelled.or(limiterjudge.Never), cmp.Or(c.deadline, limiterjudge.Never))
}

func (c *call) String() string { return fmt.Sprint("search ", c.number) }

func (c *call) bucketName() string {
	if c.bucket.Principal == "" {
		return "group " + c.group
	}
	return fmt.Sprintf("%s %q of group %s", c.bucket.By, c.bucket.Principal, c.group)
}

// unusualUser names the user of a search for a report, unless that is the usual user or the bucket names it.
func (c *call) unusualUser() string {
	switch {
	case c.user == usualUser || c.bucket.Principal != "":
		return ""
	case c.user == anonymous:
		return " (anonymous)"
	}
	return fmt.Sprintf(" (user %q)", c.user)
}
