package check_test

import (
	"testing"

	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/coordinator"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

func TestOneOutcome(t *testing.T) {
	const number = "a coordinator does not have exactly one outcome for each search: "
	const differ = "a coordinator's outcomes differ from those that its clients saw: "
	failed := func(n uint64) check.Incarnation {
		l := countersOf(0, 0, 0)
		l.Outcomes = []coordinator.GroupOutcomes{{Group: "g", Failed: n}}
		return l
	}
	running := countersOf(1, 0, 0)
	running.Running = 1
	run := func(code int, more ...history.Event) []history.Event {
		return events(sent("a"), read("a"), more, answered("a", code))
	}

	testAll(t, scenario.OneOutcome, []testCase{
		{name: "one completed, one throttled", events: events(admittedRun("a"), refusedRun("b")), facts: facts(countersOf(1, 1, 0)), want: check.Passed},
		{name: "failed", events: run(503), facts: facts(failed(1)), want: check.Passed},
		{name: "rejected by all data nodes, which is a failure", events: run(429), facts: facts(failed(1)), want: check.Passed},
		{name: "its 429 was swallowed, then data nodes rejected it", events: run(429, rejected("a"), at(probe.Released, "a")), facts: facts(failed(1)), want: check.Passed},
		{name: "a client that gave up can have any outcome", events: run(0), facts: facts(countersOf(0, 1, 0)), want: check.Passed},
		{name: "rejected before a coordinator started it", events: events(sent("a"), answered("a", 503)), facts: facts(countersOf(0, 0, 0)), want: check.Passed},
		{name: "refused by a coordinator that closes", events: events(sent("a"), answered("a", 503)), facts: facts(failed(1)), want: check.Passed},
		{name: "a search that no client sent", events: events(read("a")), facts: facts(countersOf(1, 0, 0)), want: check.Passed},
		{name: "no outcome", events: run(200), facts: facts(countersOf(0, 0, 0)), want: check.Failed, message: number + "on node m1, 0 searches ended, but 1 started, and 0 more were sent but never started"},
		{name: "two outcomes", events: run(200), facts: facts(countersOf(1, 1, 0)), want: check.Failed, message: number},
		{name: "an outcome in another incarnation", events: run(200), facts: facts(countersOf(0, 0, 0), func() check.Incarnation { l := countersOf(1, 0, 0); l.Number = 2; return l }()), want: check.Failed, message: number},
		{name: "throttled, and the client saw 200", events: run(200), facts: facts(countersOf(0, 1, 0)), want: check.Failed, message: differ},
		{name: "failed, and the client saw 200", events: run(200), facts: facts(failed(1)), want: check.Failed, message: differ},
		{name: "completed, and the client saw 429", events: run(429, rejected("a")), facts: facts(countersOf(1, 0, 0)), want: check.Failed, message: differ},
		{name: "completed, and the client saw 500", events: run(500), facts: facts(countersOf(1, 0, 0)), want: check.Failed, message: differ},
		{name: "never answered", events: events(sent("a"), read("a")), facts: facts(countersOf(1, 0, 0)), want: check.Failed, message: "a client received no response to its search: search \"a\" on node m1"},
		{name: "answered twice", events: events(admittedRun("a"), answered("a", 200)), facts: facts(countersOf(1, 0, 0)), want: check.Failed,
			message: "a client received a response to a search that was not in progress: "},
		{name: "started twice", events: events(sent("a"), read("a"), read("a"), answered("a", 200)), facts: facts(countersOf(2, 0, 0)), want: check.Failed, message: "a search was started twice: "},
		{name: "answered without a coordinator", events: events(sent("a"), answered("a", 200)), facts: facts(countersOf(0, 0, 0)), want: check.Failed,
			message: "a client received a response to a search that no coordinator started: "},
		{name: "two searches with one name", events: events(sent("a"), sent("a"), read("a"), answered("a", 200)), facts: facts(countersOf(1, 0, 0)), want: check.Inconclusive,
			message: `search "a" was sent to node m1 again before its response arrived`},
		{name: "facts are missing", events: events(admittedRun("a")), want: check.NotChecked, message: "the nodes' outcomes were not read"},
		{name: "a search is still running", events: events(admittedRun("a")), facts: facts(running), want: check.Inconclusive, message: "searches are still running on node m1"},
	})
}

func TestMultiSearchOnce(t *testing.T) {
	of := func(served int, runs []int) *check.Facts {
		return &check.Facts{MultiSearches: []check.MultiSearch{{Node: "m1", Name: "multi", Items: 3, Served: served, Runs: runs}}}
	}
	testAll(t, scenario.MultiSearchOnce, []testCase{
		{name: "no multi-search", facts: &check.Facts{}, want: idle},
		{name: "its node was down", facts: of(0, []int{}), want: idle},
		{name: "each item once", facts: of(2, []int{1, 1, 1}), want: check.Passed},
		{name: "an item failed before its turn", facts: of(2, []int{1, 1}), want: check.Passed},
		{name: "one twice, in place of another", facts: of(3, []int{1, 2}), want: check.Failed, message: "an item of a multi-search ran more than once: on node m1, multi-search \"multi\" had 3 items"},
		{name: "more items than were sent", facts: of(3, []int{1, 1, 1, 1}), want: check.Failed, message: "an item of a multi-search ran more than once"},
		{name: "served without running", facts: of(3, []int{1, 1}), want: check.Failed, message: "an item of a multi-search was served without running"},
		{name: "live", facts: of(3, nil), want: check.NotChecked, message: "the items of a multi-search cannot be told apart"},
	})
}
