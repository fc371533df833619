package limitersuite

import (
	"testing"
	"time"

	"github.com/wlmsim/wlmsim/internal/goruntime/gotest"
	"github.com/wlmsim/wlmsim/sim/interleave"
)

// habits is what the suite has learned from the first searches of a limiter.
type habits struct {
	slow         bool            // slow is true if even a free permit takes time, as with a remote store.
	queueTimeout time.Duration   // queueTimeout is how long a search waits until it is denied, or 0.
	alwaysQueues bool            // alwaysQueues is true if a search may wait even behind one that has run for hours.
	pollSteps    int             // pollSteps is the number of steps that a waiter takes in a second.
	tickers      []gotest.Ticker // tickers has the places at which the plugin wakes often, although nothing happens.
}

// behindAnOldSearch shows whether a limiter lets a search wait only if it expects a permit soon.
const behindAnOldSearch testCase = "search wait:2h search"

// learnHabits sends searches to a bucket with one permit. This also triggers the plugin's one-time initialization.
func (s *suite) learnHabits() {
	s.cases.Helper()
	s.observe("search search", func(d *driver) { s.habits = d.measure() })
	s.observe(behindAnOldSearch, func(d *driver) {
		d.start()
		d.playMoments(behindAnOldSearch.moments(), tick)
		s.habits.alwaysQueues = d.count(waiting) > 0
	})
	s.hurries, s.shortened = len(s.habits.tickers) > 0, 0
}

// observe runs one schedule that measures the limiter instead of judging it. Most of its failures are dropped, because
// they recur in a case, which explains them better. The others are reported as failures of the given case.
func (s *suite) observe(like testCase, body func(*driver)) {
	s.cases.Helper()
	f := s.exploreBody(maxCaseWork, func(t testing.TB) {
		d := s.newCase(t)
		d.scheduler.KeepOrder()
		interleave.Setup(func() {
			body(d)
			d.cancelAll()
			time.Sleep(quiet)
		})
	})
	switch {
	case f == nil:
	case s.current.misuse != nil:
		s.cases.Fatalf("simtest: %v", s.current.misuse)
	case f.Endless || f.Unexplorable:
		s.fail(like, f)
	}
}

func (d *driver) measure() (h habits) {
	d.start()
	searchForASecond := func() (steps int) {
		before := d.scheduler.Steps()
		d.moment([]string{"search"}, time.Second)
		return d.scheduler.Steps() - before
	}
	alone := searchForASecond()
	h.tickers = d.scheduler.Tickers(minTicksPerSecond)
	h.pollSteps = searchForASecond() - alone

	first, second := d.calls[0], d.calls[1]
	d.pause(10*time.Minute, func() bool { return second.phase() != waiting })
	h.slow = first.waited() != 0
	if second.phase() == ended {
		h.queueTimeout = second.waited()
	}
	return h
}
