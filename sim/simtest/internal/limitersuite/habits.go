package limitersuite

import (
	"testing"
	"time"

	"github.com/wlmsim/wlmsim/internal/goruntime/gotest"
	"github.com/wlmsim/wlmsim/sim/interleave"
)

// habits is what the suite has learned from the first two searches of a limiter.
type habits struct {
	slow         bool            // slow is true if even a free permit takes time, as with a remote store.
	queueTimeout time.Duration   // queueTimeout is how long a search waits until it is denied, or 0.
	pollSteps    int             // pollSteps is the number of steps that a waiter takes in a second.
	tickers      []gotest.Ticker // tickers has the places at which the plugin wakes often, although nothing happens.
}

// learnHabits sends two searches to a bucket with one permit. This run also triggers the plugin's one-time
// initialization.
func (s *suite) learnHabits() {
	s.cases.Helper()
	f := s.exploreBody(maxCaseWork, func(t testing.TB) { s.habits = s.newCase(t).measure() })
	switch {
	case f == nil:
	case s.current.misuse != nil:
		s.cases.Fatalf("simtest: %v", s.current.misuse)
	case f.Endless || f.Unexplorable: // Other failures recur in a case, which explains them better.
		s.fail("search search", f)
	}
	s.hurries = len(s.habits.tickers) > 0
}

func (d *driver) measure() (h habits) {
	interleave.Setup(func() {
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
		d.cancelAll()
		time.Sleep(quiet)
	})
	d.scheduler.KeepOrder()
	return h
}
