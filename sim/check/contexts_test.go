package check_test

import (
	"testing"
	"time"

	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

func TestContextsEnd(t *testing.T) {
	const late = "a scroll or point in time outlived its keep-alive: "
	step := func(s probe.Step, after time.Duration, what string, more ...func(*history.Event)) history.Event {
		e := at(s, "page", append(more, detail(what))...)
		e.At = after
		return e
	}
	used := func(after time.Duration, what string) history.Event { return step(probe.ContextUsed, after, what) }
	released := func(after time.Duration) history.Event { return step(probe.ContextReleased, after, "x") }
	first := []history.Event{used(0, "x 1m0s"), released(time.Second)}
	then := func(more ...history.Event) []history.Event { return append(first[:2:2], more...) }
	testAll(t, scenario.ContextsEnd, []testCase{
		{name: "used in time", events: then(used(time.Minute, "x"), released(time.Minute), used(110*time.Second, "x")), want: check.Passed},
		{name: "used too late", events: then(used(61*time.Second, "x")), want: check.Failed,
			message: late + `node m1 still had context x for search "page" after 1m0s without use, although its keep-alive is 1m0s, at 1m1s`},
		{name: "in use for longer", events: then(used(30*time.Second, "x"), used(5*time.Minute, "x")), want: check.Passed},
		{name: "a search that is over does not use it", events: then(used(30*time.Second, "x"), released(40*time.Second), used(5*time.Minute, "x")), want: check.Failed, message: late},
		{name: "a longer keep-alive", events: then(used(time.Minute, "x 5m0s"), released(time.Minute), used(5*time.Minute, "x")), want: check.Passed},
		{name: "a shorter keep-alive", events: then(used(time.Minute, "x 1s"), released(time.Minute), used(62*time.Second, "x")), want: check.Passed},
		{name: "another one", events: then(used(5*time.Minute, "y 1m0s")), want: idle},
		{name: "another node's", events: then(step(probe.ContextUsed, 5*time.Minute, "x 1m0s", onNode("m2"))), want: idle},
	})
}

func TestOnlyTheOpeningSearchMayArriveAfterTheKeepAlive(t *testing.T) {
	for search, want := range map[string]check.Verdict{"opener": idle, "page": check.Failed} {
		late := at(probe.ContextUsed, search, detail("x 1s"))
		late.At = 2 * time.Second
		opened := events(at(probe.ContextUsed, "opener", detail("x 1s")), at(probe.ContextReleased, "opener", detail("x")))
		testVerdicts(t, scenario.ContextsEnd, []testCase{{name: search, events: append(opened, late), want: want}})
	}
}
