package limitersuite

import (
	"strings"
	"time"

	"github.com/wlmsim/wlmsim/internal/goruntime/gotest"
	"github.com/wlmsim/wlmsim/sim/interleave"
)

// A fast ticker would hide races in two ways. Each schedule has pauses of a second or more, so its ticks would use
// up the budget. And it would always be the next timer, so no case could meet a slower one, such as a janitor's.
//
// So most cases first run in a hurry: the tickers are suspended for the middle of each long pause. That can fail
// a sound limiter, so a failure counts only if it recurs without the hurry.

const (
	// minTicksPerSecond is the rate from which a ticker counts as fast.
	minTicksPerSecond = 40
	// confirmingWork bounds the steps of the exploration that confirms a failure.
	confirmingWork = 2_000_000
	// everyTickOneIn says how few of the cases without a race get every tick, for the bugs that take many ticks to
	// show. They use about half of the budget of such cases.
	everyTickOneIn = 8
	// maxSlowTimerSteps bounds the steps that the ticks until a slow timer would take without hurry.
	maxSlowTimerSteps = 250_000
	// stepsPerTick is about how many steps one tick takes.
	stepsPerTick = 4
)

// exploreBesideTickers is like [suite.explore], but hurries if that helps.
func (s *suite) exploreBesideTickers(c testCase) *gotest.CaseFailure {
	s.cases.Helper()
	if !s.hurries || !c.races() && len(s.tried)%everyTickOneIn == 1 {
		return s.explore(c, false, maxCaseWork)
	}
	if s.explore(c, true, maxCaseWork) == nil {
		return nil
	}

	// If the failure does not recur, the limiter needs all its ticks, unless this run has not waited as long.
	before := s.shortened
	f := s.explore(c, false, confirmingWork)
	s.hurries = s.shortened > before
	return f
}

// withSlowTimers returns a variant of a race that meets the limiter's slower timers instead of its fast tickers.
func (s *suite) withSlowTimers(c testCase) (variant testCase, ok bool) {
	if !s.hurries || !c.races() || !strings.Contains(string(c), "timer") || strings.Contains(string(c), "slow_timer") {
		return "", false
	}
	return testCase(strings.ReplaceAll(string(c), "timer", "slow_timer")), true
}

// tickPeriod returns a time in which each fast ticker ticks, or 0 if there is none.
func (h *habits) tickPeriod() (longest time.Duration) {
	for _, t := range h.tickers {
		longest = max(longest, time.Second/time.Duration(t.Wakes-1))
	}
	return longest
}

// sleep lets time pass. In a hurry, the fast tickers run only at its beginning and at its end.
func (d *driver) sleep(length time.Duration) {
	awake := 2 * d.tickPeriod()
	if !d.hurried || length <= 3*awake {
		time.Sleep(length)
		return
	}
	time.Sleep(awake)
	d.scheduler.Suspend(d.tickers)
	time.Sleep(length - 2*awake)
	d.scheduler.Suspend(nil)
	time.Sleep(awake)
}

// awaitSlowTimer sleeps until the next timer that is not a fast ticker. It sleeps only until the next tick if there
// is no such timer, or if the ticks until then would be too many for a run without hurry.
func (d *driver) awaitSlowTimer() {
	interleave.Setup(func() {
		d.scheduler.Suspend(d.tickers)
		time.Sleep(d.tickPeriod())
	})
	next := d.scheduler.NextTimer()
	interleave.Setup(func() { d.scheduler.Suspend(nil) })

	ticks := int((time.Since(d.began) + next) / max(d.tickPeriod(), 1))
	if next == 0 || ticks*len(d.tickers)*stepsPerTick > maxSlowTimerSteps {
		time.Sleep(d.scheduler.NextTimer())
		return
	}
	d.awaitMoment(next)
}

// awaitMoment sleeps until a moment at which timers may race. The ticks before that moment race with nothing.
func (d *driver) awaitMoment(length time.Duration) {
	if len(d.tickers) > 0 && length > 1 {
		interleave.Setup(func() { d.sleep(length - 1) })
		length = 1
	}
	time.Sleep(length)
}
