package interleave

import (
	"testing"

	"github.com/wlmsim/wlmsim/internal/goruntime/gotest"
)

// limiterCalls detects that a simtest.Node has a plugin's limiter which no schedule has called.
//
// Each schedule starts new nodes, and their number can vary, so a limiter of one schedule cannot be matched with a
// limiter of another. Only counts are compared instead. If any schedule creates three limiters, for example, then
// some schedule must call three.
type limiterCalls struct {
	// all and strict hold the most limiters that one schedule has created, and the most that one schedule has
	// called. all counts every node, and strict only the nodes whose options set FailOnWarning.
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

// report warns if a limiter was never called. If its node sets FailOnWarning, report fails and ends the test
// instead.
func (l *limiterCalls) report(t testing.TB) {
	t.Helper()
	switch {
	case l.strict.called < l.strict.created:
		t.Fatal("simtest: warning: " + gotest.UnusedLimiter +
			"\nevery schedule that ran left some node's limiter unused, and FailOnWarning is set; " +
			"if the limit comes from an update, wait for it or raise Options.Schedules")
	case l.all.called < l.all.created:
		gotest.Warn(t, gotest.UnusedLimiter)
	}
}
