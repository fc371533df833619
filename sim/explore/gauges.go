package explore

import (
	"fmt"
	"sync/atomic"

	"github.com/wlmsim/wlmsim/sim/scenario"
	"github.com/wlmsim/wlmsim/sim/scenario/expression"
)

// gaugeTest finds out whether an expectation tests the gauges that it reads, such as held. They are observed when the
// searches have ended, so it can only test for a leak; see [expression.Program.EmptyAtEnd].
type gaugeTest struct {
	expectation *expression.Program // This is nil if the expectation reads no gauge.
	// isTest is set once an execution has shown that the expectation tests its gauges. Later ones need not try again.
	isTest atomic.Bool
	empty  atomic.Pointer[string] // This names a gauge that the expectation did not test in some execution.
}

// testGauges is called with the data at the end of an execution.
func (p *program) testGauges(env expression.Env) {
	makeVars := func(env expression.Env) map[string]any { return p.file.Vars(scenario.InExplore, env) }
	for _, t := range p.gaugeTests {
		if t.expectation == nil || t.isTest.Load() {
			continue
		}
		if gauge, err := t.expectation.EmptyAtEnd(env, makeVars); gauge != "" {
			t.empty.CompareAndSwap(nil, &gauge)
		} else if err == nil {
			t.isTest.Store(true)
		}
	}
}

// whyEmpty says why the expectation has checked nothing, or returns "".
func (t *gaugeTest) whyEmpty() string {
	gauge := t.empty.Load()
	if gauge == nil || t.isTest.Load() {
		return ""
	}
	advice := "observe permits.NODE.GROUP.peak, the most permits that one bucket has held"
	switch *gauge {
	case "current":
		advice = "observe stats.GROUP.queue.completions, the number of searches that have waited"
	case "shared":
		advice = "compare it with 0 to test for a leak, or observe the statuses of the searches"
	}
	return fmt.Sprintf("the bound on %s checks nothing, because %[1]s is observed after the searches have ended: %s", *gauge, advice)
}
