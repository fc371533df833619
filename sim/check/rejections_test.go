package check_test

import (
	"errors"
	"testing"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// swallowedRun returns the events of a search that ran although its bucket was full.
func swallowedRun(search string) []history.Event {
	return events(sent(search), read(search), rejected(search), counted(search, ""),
		at(probe.FannedOut, search), at(probe.Merged, search), at(probe.Released, search), answered(search, 200))
}

func TestRejectionKept(t *testing.T) {
	const ran = "a search ran although its bucket was full: "
	const told = "a search did not get a 429 although its bucket was full: "
	testAll(t, scenario.RejectionKept, []testCase{
		{name: "refused", events: events(refusedRun("a")), want: check.Passed},
		{name: "admitted", events: events(admittedRun("a")), want: idle},
		{name: "run", events: swallowedRun("a"), want: check.Failed, message: ran + `search "a" (group g, node m1) was over the limit, but went on to coordinator.fanned_out`},
		{name: "run on no data node", events: events(rejected("a"), at(probe.Merged, "a")), want: check.Failed, message: ran},
		{name: "answered as if it had run", events: events(rejected("a"), answered("a", 200)), want: check.Failed, message: told},
		{name: "answered as if it had failed", events: events(rejected("a"), answered("a", 500)), want: check.Failed, message: told},
		{name: "the client got no answer", events: events(rejected("a"), answered("a", 0)), want: check.Passed},
		{name: "another search runs", events: events(rejected("a"), at(probe.FannedOut, "b"), at(probe.FannedOut, "a", onNode("m2"))), want: check.Passed},
		{name: "a later search of the same name runs", events: events(refusedRun("a"), admittedRun("a")), want: check.Passed},
	})
}

func TestRejectionAttribution(t *testing.T) {
	const other = "a throttled search was counted against the wrong group: "
	const more = "a group's total_throttled exceeds its throttled searches: "
	unread := countersOf(0, 1, 0)
	unread.StatsErr = errors.New("a write was under way")
	testAll(t, scenario.RejectionAttribution, []testCase{
		{name: "on its own", events: events(refusedRun("a")), facts: facts(countersOf(0, 1, 0, throttledOf("g", 1))), want: check.Passed},
		{name: "on none", events: events(rejected("a"), counted("a", "")), facts: facts(countersOf(0, 1, 1, throttledOf("g", 0))), want: check.Passed},
		{name: "on the default group", events: events(rejected("a"), counted("a", cluster.DefaultGroupID)), facts: facts(countersOf(0, 1, 0)), want: check.Failed, message: other},
		{name: "on the default group, without an event", events: events(rejected("a"), counted("a", "g")),
			facts: facts(countersOf(0, 1, 0, throttledOf(cluster.DefaultGroupID, 1))), want: check.Failed, message: more},
		{name: "of another incarnation", events: events(refusedRun("a")), facts: facts(func() check.Incarnation { l := countersOf(0, 1, 0, throttledOf("g", 1)); l.Number = 2; return l }()),
			want: check.Failed, message: more},
		{name: "facts are missing", want: check.NotChecked, message: "the nodes' counters were not read"},
		{name: "cannot be read", facts: facts(unread), want: check.Inconclusive, message: "the counters of node m1 cannot be read: a write was under way"},
	})
}

func TestCountersAddUp(t *testing.T) {
	const mismatch = "the throttled counters do not add up to the number of throttled searches: "
	unread := countersOf(0, 1, 0)
	unread.StatsErr = errors.New("a write was under way")
	uncounted := events(sent("a"), read("a"), rejected("a"), counted("a", ""), answered("a", 429))
	testAll(t, scenario.CountersAddUp, []testCase{
		{name: "counted", events: events(refusedRun("a"), refusedRun("b"), admittedRun("c")), facts: facts(countersOf(1, 2, 0, throttledOf("g", 2))), want: check.Passed},
		{name: "uncounted", events: uncounted, facts: facts(countersOf(0, 1, 1, throttledOf("g", 0))), want: check.Passed},
		{name: "on another group, which is for rejection_attribution", events: events(rejected("a"), counted("a", "h"), answered("a", 429)),
			facts: facts(countersOf(0, 1, 0, throttledOf("g", 0), throttledOf("h", 1))), want: check.Passed},
		{name: "of a group that was deleted", events: events(refusedRun("a")), facts: facts(countersOf(0, 1, 0)), want: check.Passed},
		{name: "a search that ran although its bucket was full", events: swallowedRun("a"), facts: facts(countersOf(1, 0, 0, throttledOf("g", 0))), want: check.Passed},
		{name: "a count is lost", events: events(refusedRun("a")), facts: facts(countersOf(0, 1, 0, throttledOf("g", 0))), want: check.Failed,
			message: mismatch + "node m1 throttled 1 of its searches, but counted 0 for existing groups, 0 for deleted groups and 0 for no group, and its coordinator recorded 1 as throttled"},
		{name: "counted twice", events: events(refusedRun("a")), facts: facts(countersOf(0, 1, 0, throttledOf("g", 2))), want: check.Failed, message: mismatch},
		{name: "counted and also uncounted", events: events(refusedRun("a")), facts: facts(countersOf(0, 1, 1, throttledOf("g", 1))), want: check.Failed, message: mismatch},
		{name: "rejected without an outcome", events: events(refusedRun("a")), facts: facts(countersOf(1, 0, 0, throttledOf("g", 1))), want: check.Failed, message: mismatch},
		{name: "each incarnation has its own counters", events: events(refusedRun("a")),
			facts: facts(countersOf(0, 1, 0, throttledOf("g", 1)), func() check.Incarnation { l := countersOf(0, 1, 0, throttledOf("g", 1)); l.Number = 2; return l }()),
			want:  check.Failed, message: mismatch + "node m1 (start number 2)"},
		{name: "facts are missing", want: check.NotChecked, message: "the nodes' counters were not read"},
		{name: "cannot be read", facts: facts(unread), want: check.Inconclusive, message: "the counters of node m1 cannot be read: a write was under way"},
	})
}
