package interleave

import (
	"testing"

	"github.com/wlmsim/wlmsim/sim/internal/gotest"
)

// limiterCalls finds a limiter of a simtest.Node that no schedule has called. Each schedule starts new nodes, and
// may start fewer than another, so their limiters cannot be matched up. Instead, some schedule must call as many
// limiters as any schedule has created.
type limiterCalls struct {
	// all and strict hold the highest counts so far. strict has only the nodes with FailOnWarning.
	all, strict limiterCount
}

type limiterCount struct{ created, called int }

func (c *limiterCount) add(called bool) {
	c.created++
	if called {
		c.called++
	}
}

func (c *limiterCount) raiseTo(other limiterCount) {
	c.created = max(c.created, other.created)
	c.called = max(c.called, other.called)
}

// add counts the limiters in the log of one schedule.
func (l *limiterCalls) add(log []logLine) {
	var all, strict limiterCount
	for _, line := range log {
		if line.limiter == nil {
			continue
		}
		all.add(line.limiter.Called)
		if line.limiter.FailOnWarning {
			strict.add(line.limiter.Called)
		}
	}
	l.all.raiseTo(all)
	l.strict.raiseTo(strict)
}

// report warns of an unused limiter, or ends the test with that warning.
func (l *limiterCalls) report(t testing.TB) {
	t.Helper()
	switch {
	case l.strict.called < l.strict.created:
		t.Fatal("simtest: warning: " + gotest.UnusedLimiter +
			"\nevery schedule that ran left some node's limiter unused, and FailOnWarning is set; " +
			"if the limit comes from an update, wait for it or raise Options.Schedules")
	case l.all.called < l.all.created:
		warn(t, gotest.UnusedLimiter)
	}
}
