package limitersuite

import (
	"cmp"
	"slices"
	"time"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/sim/check/limiterjudge"
	"github.com/wlmsim/wlmsim/wlm"
)

// A limiter that holds permits back may never grant all permits of a bucket, because it has a second limit. That is
// no leak if a new limiter grants no more. How many that grants is the bucket's capacity. It is measured in a
// schedule of its own, because a second limiter in the same schedule would share a store that has the leak.

// maxReachSteps ends the wait for one bucket's recovery.
const maxReachSteps = 500_000

// bucketKind stands for the buckets that have the same capacity.
type bucketKind struct {
	by    cluster.Attribute
	limit int
}

// shortfall describes a bucket that has granted too few permits, and whose capacity is not known yet.
type shortfall struct {
	kind     bucketKind
	state    *cluster.State
	searches []*call
}

// checkRecovery checks that each idle bucket grants its permits again if it is given time and a light load. It also
// checks that two buckets with one permit each can be used together.
func (d *driver) checkRecovery(broken rule) {
	if d.open(wlm.Bucket{}) > 0 || d.broken != nil {
		return
	}
	probed := d.probed()
	for i, p := range probed {
		kind := bucketKind{p.bucket.By, p.limit}
		capacity, known := d.suite.capacities[kind]
		searches := slices.Repeat([]*call{p}, cmp.Or(capacity, min(p.limit, maxProbed)))
		began := time.Now()
		got, want := d.reach(searches...), len(searches)

		switch {
		case got == want:
		// A limiter that grants at most one permit in five has a window that never grows.
		case d.holdsBack && !known && got > want/5:
			d.suite.shortfall = &shortfall{kind, d.latest, searches}
			return
		default:
			d.fail(d.now(), broken, "%s grants only %d of %d permits at a time, even after %v of light load.\n"+
				"That load follows these events, and is not shown.",
				p.bucketName(), got, want, time.Since(began).Round(time.Second))
			return
		}
		if i > 0 && p.limit+probed[0].limit == 2 && d.reach(probed[0], p) < 2 {
			d.fail(d.now(), ruleGrants, "%s gets no permit while %s holds one", p.bucketName(), probed[0].bucketName())
			return
		}
	}
}

// measureCapacity settles a [shortfall] of a case.
func (s *suite) measureCapacity(c testCase, short *shortfall) {
	s.cases.Helper()
	capacity := len(short.searches)
	s.observe(c, func(d *driver) {
		d.latest = short.state
		d.start()
		capacity = max(d.reach(short.searches...), len(short.searches)/5+1)
	})
	s.capacities[short.kind] = capacity
}

// reach returns how many of the searches can hold a permit together, if the limiter is treated patiently.
func (d *driver) reach(searches ...*call) (most int) {
	var requests []limiterjudge.Request
	for _, c := range searches {
		requests = append(requests, limiterjudge.Request{Bucket: c.bucket, Limit: c.limit})
	}
	lastStep := d.scheduler.Steps() + maxReachSteps
	d.scheduler.Aside(4*maxReachSteps, func() { // The last round of requests can overshoot the bound by far.
		most = limiterjudge.Reach(d.limiter, requests, func() bool { return d.isPast(lastStep) })
	})
	return most
}
